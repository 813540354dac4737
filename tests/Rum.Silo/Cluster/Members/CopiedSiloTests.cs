using Rum.Silo.Reporting;

namespace Rum.Cluster.Tests.Processes;

/// <summary>A silo is started with the settings or the disk of one that still runs.</summary>
[Trait("plane", "static")]
public sealed class CopiedSiloTests
{
    [Fact]
    [Trait("kind", "long")]
    public async Task A_silo_with_a_name_in_use_waits_until_the_member_has_left()
    {
        using var cluster = new TestCluster(3);
        await StartAsync(cluster, 2);
        cluster.Start(2, "--name", "s1");
        await cluster.Silo(2).WaitForErrorAsync($"silo s1 is already a member at {cluster.Address(1)}");
        await cluster.Silo(0).WaitForErrorAsync($"which still answers at {cluster.Address(1)}");
        Assert.Equal(0, await cluster.Silo(1).StopAsync());
        await cluster.ReadyAsync(2);
    }

    [Fact]
    public Task A_copy_of_the_only_voter_is_refused() => CopyAndThenMoveAsync(1, "s0", restarts: false);

    [Theory]
    [Trait("kind", "long")]
    [InlineData(2, "s1", true)]
    [InlineData(3, "s2", false)]
    [SoakData(3, "other", true)]
    public Task A_copy_of_a_candidate_or_a_voter_is_refused(int silos, string name, bool restarts) =>
        CopyAndThenMoveAsync(silos, name, restarts);

    private static async Task CopyAndThenMoveAsync(int silos, string name, bool restarts)
    {
        using var keys = new TemporaryDirectory();
        Assert.Equal(0, (await WarmRum.RunAsync("key", "init", keys.File("key"))).Exit);
        using var cluster = new TestCluster(silos + 1) { Seats = true, KeyFile = keys.File("key") };
        (int original, int copy) = (silos - 1, silos);
        await StartAsync(cluster, silos);
        await AllVoteAsync(cluster, silos);
        Directory.CreateDirectory(cluster.DataOf(copy));
        // As a disk snapshot would, this takes both files at one moment.
        using (cluster.Silo(original).Stall())
        {
            foreach (string file in (string[])["checkpoint", "log"])
                File.Copy(Path.Combine(cluster.DataOf(original), file), Path.Combine(cluster.DataOf(copy), file));
        }
        if (restarts)
            await cluster.RestartAsync(original, "--name", $"s{original}");

        cluster.Start(copy, "--name", name);
        Assert.Equal(1, await cluster.Silo(copy).ExitAsync());
        Assert.Contains(
            $"of the silo at {cluster.Address(original)}, which is still running",
            cluster.Silo(copy).Errors
        );
        await AllVoteAsync(cluster, silos);

        // As a pod returns: with its name and disk, at a new address.
        await cluster.Silo(original).KillAsync();
        Directory.Delete(cluster.DataOf(copy), recursive: true);
        Directory.Move(cluster.DataOf(original), cluster.DataOf(copy));
        cluster.Start(copy, "--name", $"s{original}");
        await cluster.ReadyAsync(copy);
        await AllVoteAsync(cluster, silos);
    }

    private static async Task StartAsync(TestCluster cluster, int silos)
    {
        for (int i = 0; i < silos; i++)
            cluster.Start(i, "--name", $"s{i}");
        for (int i = 0; i < silos; i++)
            await cluster.ReadyAsync(i);
    }

    private static Task AllVoteAsync(TestCluster cluster, int silos) =>
        Eventually.Async(
            async () =>
            {
                ClusterReport status = await cluster.StatusAsync();
                return status.Silos.Count(static it => it.State == "up") == silos
                    && status.Council.Count(static it => it is { Behind: 0, AnsweredMs: < 1000 }) == silos
                    && status.Council.Count(static it => it.Role == "candidate") == (silos == 2 ? 1 : 0);
            },
            "all silos are up and have the whole log"
        );
}
