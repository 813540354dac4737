using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Rum.Client.Tests;

public sealed class ReconnectionTests
{
    [Fact]
    public async Task Injected_clients_survive_restarts_and_their_old_handles_throw()
    {
        Needs.Userfaultfd();
        using var silo = new DevelopmentSilo();
        await silo.StartAsync(newKey: true);
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        string settings = $"Silos={silo.Address};CacheBytes=4M;Lease=3s";
        builder.Services.AddRumClient(settings).AddKeyedRumClient("second", settings);
        builder.Services.AddHealthChecks().AddRumClient().AddRumClient("second", "second");
        using IHost host = builder.Build();
        await host.StartAsync();
        RumClient client = host.Services.GetRequiredService<RumClient>();
        CancellationToken firstSession = client.SessionLost;
        RumSegment anonymous = await client.AllocateAsync(1 << 20);
        RumPin pin = await anonymous.PinAsync(0, 8);
        var table = await RumDictionary<int, int>.OpenOrCreateAsync(client, "table");
        table[1] = 1;
        RumDirectory directory = await client.OpenDirectoryAsync("directory");
        RumFile file = await directory.OpenFileAsync("file");
        await using var follower = new RumFollower(client, "followed");
        await FollowsAsync(bytes: 1);
        RumDraft draft = await client.CloneDraftAsync("followed");
        await BecomesAsync(HealthStatus.Healthy);

        await silo.KillAsync();
        Assert.Equal(HealthStatus.Unhealthy, await HealthAsync());
        await silo.StartAsync(newKey: true);
        // No call of the program's is needed.
        await BecomesAsync(HealthStatus.Healthy);

        Assert.True(firstSession.IsCancellationRequested && client.IsConnected);
        Assert.False(client.SessionLost.IsCancellationRequested);
        await using RumSegment fresh = await client.AllocateAsync(1 << 20);
        fresh.Write(0, 7L);
        await FollowsAsync(bytes: 2);
        await Assert.ThrowsAsync<SessionExpiredException>(async () => await draft.PublishAsync());
        Assert.Throws<SessionExpiredException>(() => anonymous.Write(0, 1L));
        Assert.Throws<SessionExpiredException>(() => pin.GetSpan().Length);
        Assert.Throws<SessionExpiredException>(() => table[1]);
        Assert.Throws<SessionExpiredException>(() => directory.ListFiles());
        await Assert.ThrowsAsync<SessionExpiredException>(async () => await file.ReadAsync(0, new byte[1]));
        // The entry that was not flushed is reported, once each way.
        await Assert.ThrowsAsync<SessionExpiredException>(async () => await client.FlushAsync());
        await Assert.ThrowsAsync<SessionExpiredException>(async () => await table.DisposeAsync());
        await client.FlushAsync();
        pin.Dispose();
        foreach (IAsyncDisposable old in (IAsyncDisposable[])[table, anonymous, file, directory])
            await old.DisposeAsync();
        Assert.Equal(7, fresh.Read<long>(0));
        await host.StopAsync();

        async Task FollowsAsync(int bytes)
        {
            await (await client.CreateDraftAsync("followed", bytes)).PublishAsync();
            await Eventually.Async(
                async () =>
                {
                    using RumVersionLease lease = await follower.AcquireAsync().AsTask().WaitAsync(Eventually.Patience);
                    return lease.Segment.Length == bytes;
                },
                "the follower has the new version"
            );
        }

        async Task<HealthStatus> HealthAsync() =>
            (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status;

        Task BecomesAsync(HealthStatus status) =>
            Eventually.Async(async () => await HealthAsync() == status, $"the health is {status}");
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task A_stalled_silo_delays_only_its_own_calls_and_the_health_shows_it_and_a_loss()
    {
        Needs.Userfaultfd();
        using var cluster = new TestCluster(2);
        await cluster.StartAllAsync();
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddRumClient($"Machines={cluster.Machines};Lease=10m").AddHealthChecks().AddRumClient();
        using IHost host = builder.Build();
        await host.StartAsync();
        HealthCheckService health = host.Services.GetRequiredService<HealthCheckService>();
        HealthReportEntry entry = default;
        await BecomesAsync(HealthStatus.Healthy);
        RumClient client = host.Services.GetRequiredService<RumClient>();
        RumSegment near = await StoredAsync(0),
            far = await StoredAsync(1);
        Task stalled;
        using (cluster.Silo(1).Stall())
        {
            stalled = Task.WhenAll(Enumerable.Range(0, 500).Select(page => ReadAsync(far, page)));
            await BecomesAsync(HealthStatus.Degraded);
            await Task.WhenAll(Enumerable.Range(0, 500).Select(page => ReadAsync(near, page)))
                .WaitAsync(Eventually.Patience);
            Assert.False(stalled.IsCompleted);
        }
        await stalled;
        Assert.StartsWith("1 of 2 silos are unresponsive", entry.Description);
        Assert.Equal((1, 1), ((int)entry.Data["silos"], (int)entry.Data["deadSilos"]));
        await BecomesAsync(HealthStatus.Healthy);
        await cluster.RestartAsync(1);
        await Eventually.Async(
            async () =>
                (entry = (await health.CheckHealthAsync()).Entries["rum"]).Description
                == $"Data of {far.Id} is lost; see 'rum status'.",
            "the health names the lost segment"
        );
        Assert.Equal(HealthStatus.Unhealthy, entry.Status);
        await far.DisposeAsync();
        await BecomesAsync(HealthStatus.Healthy);
        await host.StopAsync();

        static Task ReadAsync(RumSegment segment, int page) => segment.ReadAsync(page * 4096, new byte[1]).AsTask();

        async Task<RumSegment> StoredAsync(int silo)
        {
            int id = (await cluster.StatusAsync()).Silos.Single(it => it.Endpoint == $"{cluster.Address(silo)}").Id;
            RumSegment segment = await client.AllocateAsync(2 << 20, new RumAllocation { Silo = (ushort)id });
            new RumArray<long>(segment).Fill(7);
            await segment.RefreshAsync();
            return segment;
        }

        Task BecomesAsync(HealthStatus status) =>
            Eventually.Async(
                async () => (entry = (await health.CheckHealthAsync()).Entries["rum"]).Status == status,
                $"the health is {status}"
            );
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task A_call_that_reveals_the_restart_succeeds_once_no_other_client_keeps_the_old_session()
    {
        Needs.Userfaultfd();
        using var silo = new DevelopmentSilo();
        await silo.StartAsync();
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddRumClient($"Silos={silo.Address};Lease=1h");
        using IHost host = builder.Build();
        await host.StartAsync();
        RumClient client = host.Services.GetRequiredService<RumClient>();
        await silo.StartAsync();
        await using (RumSegment segment = await client.AllocateAsync(1))
            Assert.Equal(0, segment.Read<byte>(0));

        await using (RumClient plain = await RumClient.ConnectAsync(client.Options))
        {
            await silo.StartAsync();
            var kept = await Assert.ThrowsAsync<SessionExpiredException>(async () => await client.AllocateAsync(1));
            Assert.Contains("Dispose the clients of RumClient.ConnectAsync", kept.Message);
            Assert.False(plain.IsConnected);
        }
        await Eventually.Async(() => client.IsConnected, "the client has reconnected");
        await host.StopAsync();
    }
}
