using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Council;
using static Rum.Cluster.Tests.Disks.NbdClient;

namespace Rum.Cluster.Tests.Disks;

/// <summary><c>rum disk serve</c> with real clients and with bad input.</summary>
public sealed class DiskTests
{
    [Fact]
    public async Task Real_clients_find_their_data_after_a_kill_of_the_server()
    {
        Needs.Userfaultfd();
        using var rig = new DiskRig();
        await rig.Cluster.StartAllAsync();
        await rig.ServeAsync("--size", "64G");
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(rig.Socket));
        string info = await DiskRig.RunAsync("nbdinfo", "--list", rig.Uri);
        foreach (string ability in (string[])["flush", "fua", "trim", "zero", "multi_conn"])
            Assert.Contains($"can_{ability}: true", info);
        Assert.Contains("export-size: 68719476736", info);

        byte[] image = new byte[8 << 20];
        new Random(1).NextBytes(image);
        await File.WriteAllBytesAsync(rig.File("in"), image, TestContext.Current.CancellationToken);
        await DiskRig.RunAsync("nbdcopy", "--connections=4", "--threads=4", "--flush", rig.File("in"), rig.Uri);
        await QemuAsync(rig, "write -P 7 63G 32M", "write -z 64513M 5000", "discard 64514M 1M", "flush");
        // Requests of mixed sizes share pages, and wrap around the connection's buffer.
        await DiskRig.RunAsync(
            "fio",
            [
                .. "--name=verify --ioengine=nbd --rw=randwrite --bsrange=512-300k --iodepth=64".Split(' '),
                .. "--offset=1016M --size=16M --verify=crc32c --verify_state_save=0".Split(' '),
                $"--uri={rig.Uri}",
            ]
        );

        await rig.Server.KillAsync();
        await rig.ServeAsync();
        await QemuAsync(
            rig,
            "read -P 7 63G 1M",
            "read -P 0 64513M 5000",
            "read -P 0 64514M 1M",
            "read -P 7 64515M 29M"
        );
        await DiskRig.RunAsync(
            "qemu-img",
            "dd",
            "-f",
            "raw",
            "bs=1M",
            "count=8",
            $"if={rig.Uri}",
            $"of={rig.File("out")}"
        );
        Assert.True(image.AsSpan().SequenceEqual(File.ReadAllBytes(rig.File("out"))));
        Assert.Equal(0, await rig.Server.StopAsync());
        Assert.False(File.Exists(rig.Socket));
    }

    [Fact]
    public async Task Bad_input_is_refused_and_the_disk_stays_usable()
    {
        const ulong End = 1 << 30;
        Needs.Userfaultfd();
        using var rig = new DiskRig();
        await rig.Cluster.StartAllAsync();
        await rig.ServeAsync("--size", "1G");
        using (var client = new NbdClient(rig.Socket))
        {
            Assert.Equal(0x80000001, client.Option(999, [1, 2, 3]));
            Assert.Equal(0x80000003, client.Option(3, [1]));
            Assert.Equal(0x80000003, client.Option(7, [255, 255, 255, 255, 0, 0]));
            Assert.Equal(0x80000006, client.Option(7, [0, 0, 0, 1, (byte)'x', 0, 0]));
            Assert.Equal(0x80000009, client.Option(7, new byte[10_000]));
            Assert.Equal(0x80000003, client.Option(8, [1]));
            Assert.Equal(0x80000003, client.Option(9, [0, 0, 0, 0, 255, 255, 255, 255, 255, 255, 255, 255]));
            Assert.Equal(0x80000003, client.Option(10, new byte[8]));
            client.Select();
            Assert.Equal(Invalid, client.Request(7, 0, 4096));
            Assert.Equal(Invalid, client.Request(Read, End, 1));
            Assert.Equal(Invalid, client.Request(Read, ulong.MaxValue, 2));
            Assert.Equal(Invalid, client.Request(Trim, End - 1, 2));
            Assert.Equal(NoSpace, client.Request(Write, End - 1, 2, 1));
            Assert.Equal(NoSpace, client.Request(WriteZeroes, End, 4096));
            Assert.Equal(Invalid, client.Request(Write, 0, (32 << 20) + 1, 1));
            Assert.Equal(Invalid, client.Request(Write, 0, 512, 1, flags: 0x100));
            Assert.Equal(Invalid, client.Request(99, 0, 0));
            Assert.Equal(0u, client.Request(Read, 0, 0));
            Assert.Equal(0u, client.Request(Read, 0, 4096, 0));
            Assert.Equal(0u, client.Request(Write, End - 3, 3, 9, flags: 1));
            client.Send(new byte[28]);
            Assert.True(client.IsClosedByServer());
        }
        await rig.ExpectAsync(1, "is in use", "disk", "serve", "other", "--socket", rig.Socket);
        await rig.ExpectAsync(1, "could be swapped to itself", "swap", "on", "--size", "16M");
        await rig.Server.StopAsync();
        await rig.ExpectAsync(1, "omit --size", "disk", "serve", "disk", "--size", "2G", "--socket", rig.Socket);
        await rig.ExpectAsync(
            1,
            "from 1 to 2: 2 copies need 2 running silos",
            "disk",
            "serve",
            "disk",
            "--copies",
            "2",
            "--socket",
            rig.Socket
        );
        await rig.ServeAsync();
        using NbdClient again = Open(rig.Socket);
        Assert.Equal(0u, again.Request(Read, End - 3, 3, 9));
    }

    [Fact]
    [Trait("plane", "static")]
    public async Task Holes_and_preallocated_ranges_outlast_the_server()
    {
        const int MiB = 1 << 20;
        Needs.Userfaultfd();
        using var rig = new DiskRig();
        await rig.Cluster.StartAllAsync();
        await rig.ServeAsync("--size", "512M");
        Assert.Empty(await rig.DataAsync());
        await QemuAsync(rig, "write -z 0 8M", "write -P 7 16M 1M", "discard 16388k 252k", "write -z -u 32M 1M");
        await rig.Server.StopAsync();
        await rig.ServeAsync();
        Assert.Equal(["0+8192", "16384+64", "16640+768"], await rig.DataAsync());

        using (NbdClient client = Open(rig.Socket))
        {
            Assert.Equal(0u, client.Request(Write, 0, 4 * MiB, 0));
            Assert.Equal(NoSpace, client.Request(WriteZeroes, 64 * MiB, 300 * MiB, flags: 2));
            Assert.Equal(0u, client.Request(Write, 0, 8 * MiB, 7));
            Assert.Equal(0u, client.Request(Trim, 0, 512 * MiB));
        }
        Assert.Empty(await rig.DataAsync());

        // Another program may write anywhere.
        await rig.Server.StopAsync();
        using (RemoteCouncil council = rig.Cluster.Council())
        {
            SessionId session = await TestCluster.OpenSessionAsync(council);
            var open = new Open(session, SegmentKey.FromName("disk").Value, OpenMode.Write);
            await TestCluster.DecideAsync(council, new RequestId(session, 0, 1), open);
            await TestCluster.DecideAsync(council, default, new CloseSession(session));
        }
        await rig.ExpectAsync(0, "Accepted", "disk", "accept", "disk");
        await rig.ServeAsync();
        Assert.Equal(["0+524288"], await rig.DataAsync());
    }

    private static Task<string> QemuAsync(DiskRig rig, params string[] commands) =>
        DiskRig.RunAsync(
            "qemu-io",
            ["-f", "raw", "-d", "unmap", rig.Uri, .. commands.SelectMany(static it => (string[])["-c", it])]
        );
}
