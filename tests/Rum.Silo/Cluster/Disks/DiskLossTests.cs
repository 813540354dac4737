using static Rum.Cluster.Tests.Disks.NbdClient;

namespace Rum.Cluster.Tests.Disks;

/// <summary>A disk never shows older data before an operator has accepted it.</summary>
public sealed class DiskLossTests
{
    [Fact]
    [Trait("kind", "long")]
    public async Task A_disk_that_went_back_to_a_snapshot_fails_until_that_is_accepted()
    {
        Needs.Userfaultfd();
        using var rig = new DiskRig();
        await rig.Cluster.StartAllAsync();
        await rig.ServeAsync("--size", "128M");
        using (NbdClient client = Open(rig.Socket))
        {
            Assert.Equal(0u, client.Request(Write, 0, 4096, 1));
            await rig.ExpectAsync(0, "", "snapshot", "create");
            Assert.Equal(0u, client.Request(Write, 0, 4096, 2));
            await rig.Cluster.RestartAsync(0);
            Assert.Equal(IoError, client.Request(Read, 0, 4096));
            Assert.Equal(IoError, client.Request(Flush, 0, 0));
        }
        for (int restart = 0; restart < 2; restart++)
        {
            await rig.Server.StopAsync();
            await rig.ServeAsync();
            await rig.Server.WaitForErrorAsync("may have gone back to a snapshot");
            using NbdClient client = Open(rig.Socket);
            foreach (ushort command in (ushort[])[Read, Write, Trim, WriteZeroes])
                Assert.Equal(IoError, client.Request(command, 0, 4096, 3));
        }
        await rig.Server.StopAsync();
        await rig.ExpectAsync(0, "Accepted", "disk", "accept", "disk");
        await rig.ServeAsync();
        using NbdClient accepted = Open(rig.Socket);
        Assert.Equal(0u, accepted.Request(Read, 0, 4096, 1));
        Assert.Equal(["0+64"], await rig.DataAsync());
    }

    [Fact]
    [Trait("kind", "long")]
    [Trait("plane", "static")]
    public async Task A_disk_needs_no_accept_exactly_if_no_write_can_have_followed_its_snapshot()
    {
        Needs.Userfaultfd();
        using var rig = new DiskRig("--snapshot-on-stop");
        await rig.Cluster.StartAllAsync();
        await ServeAndReplaceAsync(0, 1);

        await StopSiloInOrderAsync();
        await rig.Server.StopAsync();
        await ServeAndReplaceAsync(1, 2);

        await rig.Server.StopAsync();
        await rig.ExpectAsync(0, "", "snapshot", "create");
        await rig.Cluster.RestartAsync(0);
        await ServeAndReplaceAsync(2, 3);

        // This write is lost, which a later orderly stop must not hide.
        await rig.ExpectAsync(0, "", "snapshot", "create");
        using (NbdClient client = Open(rig.Socket))
            Assert.Equal(0u, client.Request(Write, 0, 4096, 4));
        await rig.Server.StopAsync();
        await rig.Cluster.RestartAsync(0);
        await rig.Cluster.Silo(0).WaitForErrorAsync("went back to snapshot");
        await StopSiloInOrderAsync();
        await rig.ExpectAsync(0, "Accepted", "disk", "accept", "disk");

        // So is this one, although the snapshot holds the mark of a stop.
        await rig.ExpectAsync(0, "", "snapshot", "create");
        await ServeAndReplaceAsync(3, 5);
        await rig.Server.StopAsync();
        await rig.Cluster.RestartAsync(0);
        await rig.ExpectAsync(0, "Accepted", "disk", "accept", "disk");

        async Task StopSiloInOrderAsync()
        {
            Assert.Equal(0, await rig.Cluster.Silo(0).StopAsync());
            rig.Cluster.Start(0);
            await rig.Cluster.Silo(0).WaitForErrorAsync("went back to snapshot");
        }

        async Task ServeAndReplaceAsync(byte expected, byte next)
        {
            await rig.ServeAsync("--size", "128M");
            using NbdClient client = Open(rig.Socket);
            Assert.Equal(0u, client.Request(Read, 0, 4096, expected));
            Assert.Equal(0u, client.Request(Write, 0, 4096, next));
        }
    }

    [Fact]
    public async Task A_disk_that_lost_pages_without_a_snapshot_cannot_be_accepted()
    {
        Needs.Userfaultfd();
        using var rig = new DiskRig();
        await rig.Cluster.StartAllAsync();
        await rig.ServeAsync("--size", "128M");
        await rig.Server.StopAsync();
        await rig.Cluster.RestartAsync(0);
        await rig.ServeAsync();
        await rig.Server.WaitForErrorAsync("has lost pages");
        using (NbdClient client = Open(rig.Socket))
            Assert.Equal(IoError, client.Request(Read, 0, 4096));
        await rig.Server.StopAsync();
        await rig.ExpectAsync(1, "still has lost pages", "disk", "accept", "disk");
    }
}
