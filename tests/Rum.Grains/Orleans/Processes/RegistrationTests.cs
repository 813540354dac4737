using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Rum.Silo.Configuration;

namespace Rum.Grains.Tests.Processes;

/// <summary>The client as a service, with Orleans as its control plane.</summary>
public sealed class RegistrationTests(OrleansSilo silo)
{
    [Fact]
    public async Task A_host_that_says_UseOrleans_carries_commands_through_its_own_Orleans_client_or_a_new_one()
    {
        OrleansProcesses silos = silo.Processes;
        await AllocatesThroughGrainsAsync(silos, services =>
            services.AddRumClient(o => o.CacheBytes = 4 << 20).UseOrleans(client => Connect(client, silos))
        );
        await AllocatesThroughGrainsAsync(silos, services =>
            services
                .AddOrleansClient(client => Connect(client, silos))
                .AddRumClient(o => o.CacheBytes = 4 << 20)
                .UseOrleans()
        );
        IClusterClient connected = await silos.ConnectAsync();
        await AllocatesThroughGrainsAsync(silos, services =>
            services.AddRumClient(o => o.CacheBytes = 4 << 20).UseOrleans(connected)
        );
    }

    [Fact]
    public async Task The_Orleans_client_may_come_later_or_twice_and_a_hosted_service_may_take_the_client()
    {
        OrleansProcesses silos = silo.Processes;
        await AllocatesThroughGrainsAsync(silos, services =>
            services
                .AddRumClient(o => o.CacheBytes = 4 << 20)
                .UseOrleans()
                .AddOrleansClient(client => Connect(client, silos))
        );
        await AllocatesThroughGrainsAsync(silos, services =>
            services
                .AddOrleansClient(_ => { })
                .AddRumClient(o => o.CacheBytes = 4 << 20)
                .UseOrleans(client => Connect(client, silos))
        );
        await AllocatesThroughGrainsAsync(silos, services =>
            services
                .AddRumClient(o => o.CacheBytes = 4 << 20)
                .UseOrleans(client => Connect(client, silos))
                .AddHostedService<TakesClient>()
        );
    }

    [Fact]
    public async Task A_host_without_any_Orleans_client_is_told_to_add_one()
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddRumClient().UseOrleans();
        IHost host = builder.Build();
        await using var disposal = (IAsyncDisposable)host;
        var refused = await Assert.ThrowsAsync<RumConfigurationException>(() => host.StartAsync());
        Assert.Contains("Call UseOrleansClient", refused.Message);
    }

    private static void Connect(IClientBuilder client, OrleansProcesses silos) =>
        client
            .UseStaticClustering(OrleansSettings.GatewayOf(silos.Cluster.Address(0)))
            .Configure<ClusterOptions>(options => (options.ClusterId, options.ServiceId) = ("rum", "rum"));

    private static async Task AllocatesThroughGrainsAsync(OrleansProcesses silos, Action<IServiceCollection> register)
    {
        SortedDictionary<string, long> before = await silos.GrainCountersAsync();
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        register(builder.Services);
        IHost host = builder.Build();
        Needs.Userfaultfd();
        await host.StartAsync().WaitAsync(Eventually.Patience);
        RumClient client = host.Services.GetRequiredService<RumClient>();
        await using (RumSegment segment = await client.AllocateAsync(1 << 20, RumAllocation.Named("registered")))
        {
            segment.Write(8, 42L);
            Assert.Equal(42, segment.Read<long>(8));
        }
        Assert.True(await client.DeleteAsync("registered"));
        await host.StopAsync();
        await ((IAsyncDisposable)host).DisposeAsync();
        SortedDictionary<string, long> after = await silos.GrainCountersAsync();
        string calls = string.Join(
            ' ',
            after
                .Where(c => c.Key is not ("session.heartbeat" or "session.expire") && c.Value != before[c.Key])
                .Select(c => $"{c.Key}={c.Value - before[c.Key]}")
        );
        Assert.Equal("segment.close=1 segment.create=1 segment.free=1 session.close=1 session.open=1", calls);
    }

    private sealed class TakesClient(RumClient client) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken)
        {
            Assert.NotNull(client);
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
