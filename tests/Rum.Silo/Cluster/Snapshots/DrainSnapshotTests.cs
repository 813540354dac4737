namespace Rum.Cluster.Tests.Recovery;

/// <summary>A drained silo's disk is not needed after a power cut.</summary>
public sealed class DrainSnapshotTests
{
    [Fact]
    [Trait("kind", "long")]
    public async Task A_drain_waits_until_its_parts_of_the_snapshots_are_copied()
    {
        using var directory = new TemporaryDirectory();
        using var cluster = new TestCluster(2, "--plane", "static")
        {
            Seats = true,
            CouncilMemory = "1G",
            Memory = "2G",
        };
        var moments = new Moments(NativeProgram.CompileOwn("moments", directory), cluster);
        await cluster.StartAllAsync();
        await moments.CreateAsync("orders", copies: 1);
        await moments.CreateAsync("users", copies: 1);
        await moments.RumAsync(0, "snapshot", "create", "monday");
        await moments.WriteAsync("orders", 10);
        string silo = cluster.Address(1).ToString(),
            snapshots = Path.Combine(cluster.DataOf(0), "snapshots");
        Assert.Contains((await cluster.StatusAsync()).LastSnapshot!.Parts, part => part.Name == silo);

        // While the other silo cannot save, the drain waits and says why.
        Directory.CreateDirectory(snapshots).MoveTo(snapshots + ".aside");
        await File.WriteAllTextAsync(snapshots, "", TestContext.Current.CancellationToken);
        using RumProcess drain = moments.StartRum("silo", "drain", silo);
        await drain.SaysAsync("its disk is needed");
        // It also waits through an outage of the council.
        using (TestProcess.StallAll([cluster.Silo(0).Id, cluster.Silo(1).Id]))
            await drain.SaysAsync("the council does not answer");
        File.Delete(snapshots);
        Directory.Move(snapshots + ".aside", snapshots);
        Assert.True(await drain.ExitAsync() == 0, drain.Said);

        Assert.Equal(0, await cluster.Silo(1).ExitAsync());
        Assert.Contains("monday: intact", await moments.RumAsync(0, "snapshot", "verify"));
        await cluster.RestartAsync(0);
        Assert.Equal(Moments.First, await moments.VerifyAsync("orders"));
        Assert.Equal(Moments.First, await moments.VerifyAsync("users"));
    }
}
