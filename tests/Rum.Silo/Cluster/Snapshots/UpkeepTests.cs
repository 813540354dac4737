using Rum.Silo.Reporting;

namespace Rum.Cluster.Tests.Recovery;

/// <summary>Real silos look after their snapshots.</summary>
[Trait("kind", "long")]
[Trait("plane", "static")]
public sealed class UpkeepTests
{
    [Fact]
    public async Task An_export_passes_over_a_snapshot_that_is_incomplete()
    {
        using var directory = new TemporaryDirectory();
        using var cluster = new TestCluster(1, "--plane", "static") { Seats = true, CouncilMemory = "1G" };
        var moments = new Moments(NativeProgram.CompileOwn("moments", directory), cluster);
        await cluster.StartAllAsync();
        await moments.CreateAsync("orders", copies: 1);
        await moments.RumAsync(0, "snapshot", "create", "monday");
        await moments.RumAsync(0, "snapshot", "create", "tuesday");
        File.Delete(Directory.GetFiles(Path.Combine(cluster.DataOf(0), "snapshots"), "*-2.rumsnap").Single());
        await moments.RumAsync(1, "snapshot", "verify");
        await Eventually.Async(
            async () => (await cluster.StatusAsync()).LastSnapshot?.Name == "monday",
            "the missing file is noticed"
        );
        Assert.Contains(
            "monday",
            await moments.RumAsync(0, "snapshot", "export", Path.Combine(cluster.DataOf(0), "backup"))
        );
    }

    [Fact]
    public async Task The_stored_size_does_not_count_a_deleted_file_after_its_repair()
    {
        using var directory = new TemporaryDirectory();
        using var cluster = new TestCluster(2) { Seats = true };
        var moments = new Moments(NativeProgram.CompileOwn("moments", directory), cluster);
        await cluster.StartAllAsync();
        await moments.CreateAsync("orders", copies: 2);
        await moments.RumAsync(0, "snapshot", "create", "monday");
        Files(0).Single().Delete();
        await cluster.RumAsync("snapshot", "verify");
        await Eventually.Async(() => Files(0).Length == 1, "the repair file is written");
        await Eventually.Async(
            async () => (await cluster.StatusAsync()).Recovery!.SnapshotProblems.Count == 0,
            "the repair is reported"
        );
        Assert.Equal(
            Files(0).Concat(Files(1)).Sum(static it => it.Length),
            (await cluster.StatusAsync()).LastSnapshot!.StoredBytes
        );

        FileInfo[] Files(int silo) =>
            new DirectoryInfo(Path.Combine(cluster.DataOf(silo), "snapshots")).GetFiles("*.rumsnap");
    }

    [Fact]
    public async Task Damage_is_repaired_and_the_printed_command_gives_up_a_dead_machine()
    {
        using var run = new DiskFaultRun(3, new Random(1));
        await run.StartAsync();
        await run.RoundAsync(run.DamageAsync);
        await run.RoundAsync(run.NeverReturnAsync);
    }

    [Fact]
    public async Task A_shared_directory_is_reported_and_a_full_snapshot_writes_every_page()
    {
        using var directory = new TemporaryDirectory();
        using var cluster = new TestCluster(2, "--snapshots", directory.File("shared"), "--snapshot-on-stop");
        var moments = new Moments(NativeProgram.CompileOwn("moments", directory), cluster);
        await cluster.StartAllAsync();
        await Eventually.Async(
            async () => (await cluster.GetAsync(0, "/metrics")).Text.Contains("rum_cluster_snapshot_problems 1"),
            "the metric counts the problem"
        );
        Assert.Contains(Problems.Of(await cluster.StatusAsync()), static it => it.Contains("overwrite each other"));
        await moments.CreateAsync("orders", copies: 2);

        long all = await PagesAsync();
        Assert.NotEqual(0, all);
        Assert.Equal(0, await PagesAsync());
        Assert.Equal(all, await PagesAsync("--full"));

        async Task<long> PagesAsync(params string[] options) =>
            (await cluster.AskAsync(ReportJson.Default.SnapshotReport, ["snapshot", "create", .. options]))
                .Parts.Single(static it => it.Saved)
                .Pages;
    }
}
