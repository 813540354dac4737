using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Rum.Tests;

/// <summary>A host's cache while its silo restarts.</summary>
[Collection("session of the test process")]
public sealed class CacheRestartTests
{
    [Fact]
    [Trait("kind", "long")]
    public async Task It_reopens_on_a_new_cluster()
    {
        using var silo = new DevelopmentSilo();
        await silo.StartAsync(newKey: true);
        await SurvivesAsync(silo.Machines, () => silo.StartAsync(newKey: true));
    }

    [Fact]
    public async Task It_starts_empty_when_its_cluster_has_lost_the_pages()
    {
        using var cluster = new TestCluster(1) { CouncilMemory = "512M" };
        await cluster.StartAllAsync();
        await SurvivesAsync(cluster.Machines, () => cluster.RestartAsync(0));
    }

    private static async Task SurvivesAsync(string machines, Func<Task> restart)
    {
        Needs.Userfaultfd();
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddRumClient($"Machines={machines};Lease=3s");
        builder.Services.AddRumDistributedCache(options => options.Memory = 32 << 20);
        using IHost host = builder.Build();
        await host.StartAsync();
        var cache = host.Services.GetRequiredService<IDistributedCache>();
        for (int round = 0; round < Soak.Or(1, 5); round++)
        {
            await cache.SetStringAsync("old", "value");
            // Its calls go on through the restart, and none of them may be left waiting.
            Task writing = Task.Run(WriteUntilEmptiedAsync);
            await restart();
            await writing.WaitAsync(Eventually.Patience);
            await cache.SetStringAsync("new", $"{round}");
            Assert.Equal($"{round}", await cache.GetStringAsync("new"));
        }
        await host.StopAsync().WaitAsync(Eventually.Patience);

        async Task WriteUntilEmptiedAsync()
        {
            for (int i = 0; await cache.GetAsync("old") is not null; i++)
                await cache.SetAsync($"{i % 1000}", new byte[1000]);
        }
    }
}
