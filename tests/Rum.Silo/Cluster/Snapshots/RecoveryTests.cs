using Rum.Core;
using Rum.Silo.Reporting;

namespace Rum.Cluster.Tests.Recovery;

/// <summary>Real silos lose their pages and recover them from their own snapshot directories.</summary>
public sealed class RecoveryTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task After_a_power_cut_each_segment_returns_from_the_last_snapshot_and_status_says_so()
    {
        using var cluster = new TestCluster(3) { Seats = true };
        Moments moments = await StartAsync(cluster);
        await moments.CreateAsync("one", copies: 1);
        await moments.CreateAsync("two", copies: 2);
        Assert.Contains("there is no complete snapshot", await moments.RumAsync(0, "status"));
        await moments.RumAsync(0, "snapshot", "create", "full");
        await moments.WriteAsync("two", 10);
        await moments.RumAsync(0, "snapshot", "create", "changes");
        await moments.WriteAsync("two", 10);
        await moments.RumAsync(0, "snapshot", "delete", "full");

        for (int silo = 0; silo < 3; silo++)
            await cluster.Silo(silo).KillAsync();
        await cluster.StartAllAsync();

        Assert.Equal(Moments.First, await moments.VerifyAsync("one"));
        Assert.Equal(Moments.First + 10, await moments.VerifyAsync("two"));
        string status = await moments.RumAsync(0, "status");
        Assert.Contains("went back to snapshot changes", status);
        Assert.Contains($"'two' ({Key("two")})", status);
        Assert.Contains("would lose the changes of the last", status);
        await SaysAsync(cluster, "/metrics", $"segment=\"{Key("two")}\"");
        await SaysAsync(cluster, "/rum/api/overview", "went back to snapshot changes");
        Assert.Contains(
            $"segment 'two' ({Key("two")}) had lost pages and went back to snapshot changes",
            string.Concat(Enumerable.Range(0, 3).Select(silo => cluster.Silo(silo).Errors))
        );
    }

    // Segment numbers begin with the tenant's, so they do not rise in the order of creation.
    [Fact]
    [Trait("kind", "long")]
    public async Task The_segments_of_several_tenants_and_of_the_operator_all_return()
    {
        string root = _directory.File("root.key"),
            program = NativeProgram.CompileOwn("moments", _directory);
        await WarmRum.RunAsync("key", "init", root);
        foreach (string tenant in (string[])["web", "shop"])
        {
            (_, string key, _) = await WarmRum.RunAsync("key", "tenant", tenant, "--key-file", root);
            await File.WriteAllTextAsync(_directory.File(tenant), key, TestContext.Current.CancellationToken);
        }
        using var cluster = new TestCluster(1) { KeyFile = root, CouncilMemory = "512M" };
        await cluster.StartAllAsync();
        (string Name, Moments Moments)[] owners =
        [
            .. ((string[])["web", "shop", "root.key"]).Select(it =>
                (it, new Moments(program, cluster, _directory.File(it)))
            ),
        ];
        foreach ((string name, Moments moments) in owners)
            await moments.CreateAsync(name, copies: 1);
        await owners[0].Moments.RumAsync(0, "snapshot", "create");

        await cluster.RestartAsync(0);

        foreach ((string name, Moments moments) in owners)
            Assert.Equal(Moments.First, await moments.VerifyAsync(name));
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task Newer_pages_that_survived_are_discarded_only_by_the_operator_and_their_writer_gets_an_error()
    {
        using var cluster = new TestCluster(2, "--lease", "3s") { Seats = true };
        Moments moments = await StartAsync(cluster);
        await moments.RumAsync(0, "snapshot", "create", "empty");
        string name = await CreateOnBothAsync(cluster, moments);
        Assert.Contains("has lost no pages", await moments.RumAsync(1, "snapshot", "recover", name));
        await moments.RumAsync(0, "snapshot", "create", "kept");
        await moments.WriteAsync(name, 10);
        using NativeProgram writer = moments.Start("write", name);
        await writer.WaitForAsync("step");

        await cluster.RestartAsync(1);

        await StateAsync(cluster, "waits_for_operator");
        Assert.Contains("rum snapshot recover", (await cluster.RumAsync("status")).Said);
        Assert.Contains("--force", await moments.RumAsync(1, "snapshot", "delete", "kept"));
        Assert.Contains("Leave out --name", await moments.RumAsync(1, "snapshot", "recover", name, "--name", "empty"));
        Assert.Contains("went back to snapshot kept", await moments.RumAsync(0, "snapshot", "recover"));
        Assert.NotEqual(0, await writer.ExitAsync());
        Assert.Equal(Moments.First, await moments.VerifyAsync(name));
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task With_recovery_off_the_schedule_keeps_the_last_good_copy_until_its_segment_is_freed()
    {
        string[] settings = ["--snapshot-recovery", "off", "--snapshot-every", "1s", "--snapshot-keep", "1"];
        using var cluster = new TestCluster(1, settings) { CouncilMemory = "512M" };
        Moments moments = await StartAsync(cluster);
        await moments.CreateAsync("wanted", copies: 1);
        await moments.CreateAsync("freed", copies: 1);
        await SnapshotsPassAsync(cluster);

        await cluster.RestartAsync(0);
        await SnapshotsPassAsync(cluster);

        Assert.Equal(2, (await cluster.StatusAsync()).Recovery!.LostCounts["waits_for_operator"]);
        await moments.RumAsync(0, "snapshot", "recover", "wanted");
        Assert.Equal(Moments.First, await moments.VerifyAsync("wanted"));
        await moments.RumAsync(0, "segment", "delete", "freed");
        await Eventually.Async(
            async () =>
                (await cluster.AskAsync(ReportJson.Default.IReadOnlyListSnapshotReport, "snapshot", "list")).Count == 1,
            "only the newest snapshot is left"
        );
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task A_damaged_file_costs_only_the_changes_that_it_held()
    {
        using var cluster = new TestCluster(1);
        Moments moments = await StartAsync(cluster);
        await moments.CreateAsync("orders", copies: 1);
        await moments.RumAsync(0, "snapshot", "create", "older");
        await moments.WriteAsync("orders", 10);
        await moments.RumAsync(0, "snapshot", "create", "newer");
        string newer = Directory.GetFiles(Path.Combine(cluster.Data, "snapshots"), "*-2.rumsnap").Single();
        byte[] bytes = await File.ReadAllBytesAsync(newer, TestContext.Current.CancellationToken);
        bytes[3 * Layout.PageSize - 1] ^= 1;
        await File.WriteAllBytesAsync(newer, bytes, TestContext.Current.CancellationToken);
        Assert.Matches($"{Path.GetFileName(newer)} .*is damaged", await moments.RumAsync(1, "snapshot", "verify"));

        await cluster.RestartAsync(0);

        Assert.Equal(Moments.First, await moments.VerifyAsync("orders"));
        Assert.Equal("older", Assert.Single((await cluster.StatusAsync()).Recovery!.Recovered).Snapshot);
    }

    private async Task<Moments> StartAsync(TestCluster cluster)
    {
        string program = NativeProgram.CompileOwn("moments", _directory);
        await cluster.StartAllAsync();
        return new Moments(program, cluster);
    }

    // Where the extents land depends on the ports. Returns the name of a segment that both silos hold a part of.
    private static async Task<string> CreateOnBothAsync(TestCluster cluster, Moments moments)
    {
        for (string name = "spread"; ; name += "!")
        {
            await moments.CreateAsync(name, copies: 1);
            if ((await cluster.StatusAsync()).Silos.All(static silo => silo.ChargedBytes > 0))
                return name;
            await moments.RumAsync(0, "segment", "delete", name);
            await Eventually.Async(async () => (await cluster.StatusAsync()).ChargedBytes == 0, "its memory is freed");
        }
    }

    private static async Task SnapshotsPassAsync(TestCluster cluster)
    {
        ulong before = (await cluster.StatusAsync()).LastSnapshot?.Id ?? 0;
        await Eventually.Async(
            async () => (await cluster.StatusAsync()).LastSnapshot?.Id > before + 2,
            "three more scheduled snapshots",
            () => cluster.Silo(0).Errors
        );
    }

    private static Task StateAsync(TestCluster cluster, string state) =>
        Eventually.Async(
            async () => (await cluster.StatusAsync()).Recovery!.LostCounts[state] == 1,
            $"a segment is in state {state}",
            () => cluster.Silo(0).Errors
        );

    private static async Task SaysAsync(TestCluster cluster, string path, string text)
    {
        string page = "";
        await Eventually.Async(
            async () =>
                (
                    page = string.Concat(
                        await Task.WhenAll(
                            Enumerable.Range(0, 3).Select(async silo => (await cluster.GetAsync(silo, path)).Text)
                        )
                    )
                ).Contains(text),
            $"'{text}' in {path}",
            () => page
        );
    }

    private static string Key(string name) => SegmentKey.FromName(name).ToString();
}
