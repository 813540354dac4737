using Rum.Cluster.Tests.Features;

namespace Rum.Cluster.Tests.Mounts;

/// <summary>A mount while its server and its silos are killed.</summary>
public sealed class MountFailureTests(UserCluster cluster) : IClassFixture<UserCluster>
{
    [Fact]
    public async Task Random_operations_give_what_tmpfs_gives_and_nothing_synced_is_lost()
    {
        await using MountRig rig = await MountRig.StartAsync(cluster, "random");
        await cluster.StartSilosAsync();
        using TestProcess run = rig.Start(
            $"RUM_LEASE=2 /usr/bin/python3 '{MountRig.Sources}/operations.py' random m 100"
        );
        await run.SaysAsync("seeds from 21");
        await cluster.KillAsync(1);
        await run.SaysAsync("seeds from 41");
        await cluster.StartSilosAsync();
        Assert.True(await run.ExitAsync(secondsMax: 900) == 0, run.Said);
        Assert.Contains("100 seeds were right", run.Said);
    }

    [Fact]
    public async Task An_outage_makes_reads_wait_and_lost_pages_are_errors()
    {
        await using MountRig rig = await MountRig.StartAsync(cluster, "outage");
        using var alone = new TestCluster(1);
        await alone.StartAllAsync();
        string prelude = $"unset RUM_KEY_FILE; export RUM_MACHINES='{alone.Machines}' RUM_TRANSPORT=udp";
        await rig.RunAsync(
            $"""
            {prelude}
            head -c 4M /dev/urandom > expected
            rum mount --copies 1 outage m 2> log
            cp expected m/file
            """
        );
        TestProcess reader;
        using (alone.Silo(0).Stall())
        {
            reader = rig.Start("dd if=m/file iflag=direct bs=1M 2> /dev/null | cmp - expected");
            await rig.RunAsync("await 'grep -q \"is unavailable since\" log'");
        }
        using (reader)
            Assert.True(await reader.ExitAsync() == 0, reader.Said);

        await alone.RestartAsync(0);
        await rig.RunAsync(
            """
            fails 'Input/output error' dd if=m/file iflag=direct bs=1M of=read
            test ! -s read
            await 'grep -Eq "lost a page|session ended" log'
            """
        );
    }
}
