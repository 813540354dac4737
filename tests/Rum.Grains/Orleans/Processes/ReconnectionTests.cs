using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Rum.FastPath.Keys;
using Rum.Silo.Configuration;

namespace Rum.Grains.Tests.Processes;

/// <summary>The injected client with an Orleans registration, while its silo restarts.</summary>
public sealed class ReconnectionTests
{
    [Theory(
        SkipUnless = nameof(Soak.Runs),
        SkipType = typeof(Soak),
        Skip = "Each case starts Orleans twice: make soak"
    )]
    [InlineData(true, true)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public async Task The_client_and_its_Orleans_client_reconnect(bool councilGateways, bool hasKey)
    {
        Needs.Userfaultfd();
        using var silo = new DevelopmentSilo("orleans") { HasKey = hasKey };
        await silo.StartAsync(newKey: hasKey);
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder
            .Services.AddRumClient($"Silos={silo.Address};CacheBytes=4M;Lease=3s")
            .UseOrleans(orleans =>
                _ = councilGateways
                    ? orleans.UseRumClustering()
                    : orleans.UseStaticClustering(OrleansSettings.GatewayOf(silo.Address))
            );
        try
        {
            using IHost host = builder.Build();
            await host.StartAsync().WaitAsync(Eventually.Patience);
            RumClient client = host.Services.GetRequiredService<RumClient>();
            await using RumSegment old = await client.AllocateAsync(4096);

            await silo.StartAsync(newKey: hasKey);
            await using RumSegment fresh = await client.AllocateAsync(4096);
            Assert.Equal(0, fresh.Read<int>(0));
            Assert.Throws<SessionExpiredException>(() => old.Read<int>(0));
            // Orleans' own client takes up to a minute to try a gateway again.
            await Eventually.Async(() => GrainsAnswerAsync(host), "the Orleans client has reconnected");
            await host.StopAsync();
        }
        finally
        {
            ProcessKeys.Use((string?)null);
        }
    }

    private static async Task<bool> GrainsAnswerAsync(IHost host) =>
        await Record.ExceptionAsync(() =>
            host.Services.GetRequiredService<IGrainFactory>().GetGrain<IClusterGrain>(0).MembersAsync()
        )
            is null;
}
