using Rum.Native;
using Rum.Servers;

namespace Rum.Client.Tests;

public sealed class LeaseTests(Silo silo)
{
    [Fact]
    public async Task The_longest_lease_is_accepted_and_granted()
    {
        await using RumClient client = await silo.ConnectAsync(static it => it with { Lease = TimeSpan.FromDays(1) });
        Assert.Equal(86_400_000, LibRum.rum_client_lease_ms());
        Assert.Empty(new RumClientOptions { Lease = TimeSpan.FromMilliseconds(100) }.Problems());
    }

    [Fact]
    [Trait("plane", "static")]
    public async Task A_server_relies_on_no_more_than_the_granted_lease()
    {
        Needs.Userfaultfd();
        using var cluster = new TestCluster(1, "--lease", "4s");
        await cluster.StartAllAsync();
        await using RumClient client = await RumClient.ConnectAsync(silo.Options with { Machines = cluster.Machines });
        await using RumDirectory directory = await client.OpenDirectoryAsync("store");
        await using Pulse pulse = await Pulse.StartAsync(directory, TimeSpan.FromHours(1), static _ => { });
        using (cluster.Silo(0).Stall())
            await Eventually.Async(() => !pulse.IsFresh, "it stops trusting its files");
    }
}
