using Rum.Core.Council;
using Rum.Silo.Council;
using Rum.Silo.Reporting;

namespace Rum.Cluster.Tests.Processes;

/// <summary>On the static plane, and what has nothing to do with planes.</summary>
[Trait("plane", "static")]
public sealed class SnapshotTests : SnapshotSuite
{
    /// <inheritdoc/>
    protected override string[] Plane => [];

    /// <summary>
    /// The leader stops while it leads the silos to the cut, another one takes over, and the first one goes on where it
    /// was. Whatever it had made counts for nothing or for all: the snapshot is cut anew and comes back whole and in
    /// order, or it says why not and leaves nothing behind.
    /// </summary>
    [Fact]
    [Trait("kind", "long")]
    public async Task AnotherLeaderDuringTheCutMakesItAnewAndNoneIsHalf()
    {
        using var directory = new TemporaryDirectory();
        string program = NativeProgram.CompileOwn("ordered", directory);
        using var cluster = new TestCluster(3, "--lease", "30s") { Seats = true };
        await cluster.StartAllAsync();
        using RemoteCouncil council = cluster.Council();
        await Eventually.Async(
            async () => (await StatusAsync(council)).Council.Count(static seat => seat.Seat.Seated) == 3,
            "the council has three members",
            () => Logs(cluster)
        );
        using (NativeProgram writer = NativeProgram.Start(program, Environment(cluster), "write"))
        {
            await writer.WaitForAsync("goes on");
            int first = await LeaderAsync(cluster, council),
                third = (first + 1) % 3;
            using RumProcess create = await CreateUnderAnotherLeaderAsync(cluster, council, first, third);
            int exit = await create.ExitAsync();
            TestContext.Current.TestOutputHelper?.WriteLine($"exit {exit}: {create.Output}{create.Errors}");
            if (exit != 0)
            {
                Assert.Contains("snapshot changed failed: ", create.Errors);
                Assert.Equal("failed", Assert.Single(await ListAsync(cluster)).State);
                await Eventually.Async(
                    () => Files(cluster).Length == 0,
                    "no part of it is left",
                    () => string.Join('\n', Files(cluster))
                );
                (exit, _, string errors) = await WarmRum.RunAsync(
                    "snapshot",
                    "create",
                    "again",
                    "--machines",
                    cluster.Machines
                );
                Assert.True(exit == 0, errors + Logs(cluster));
            }
            SnapshotReport made = (await ListAsync(cluster))[^1];
            Assert.True(made.State == "complete" && made.Parts.All(static part => part.Saved), $"{made}");
            writer.Say("enough");
            Assert.Equal(0, await writer.EndAsync());
        }
        using var other = new TestCluster(1);
        await other.StartAllAsync();
        (int restored, _, string wrong) = await WarmRum.RunAsync([
            "snapshot",
            "restore",
            "--machines",
            other.Machines,
            "--from",
            .. Files(cluster),
        ]);
        Assert.True(restored == 0, wrong);
        await VerifyAsync(
            program,
            other,
            "ordered: 20480 pages right, 0 wrong, 0 lost",
            "single: 1024 pages right, 0 wrong, 0 lost",
            "order: 32 pairs, 0 broken"
        );
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task ARestoreThatIsKilledLeavesWhatWasThereAndNothingHalf()
    {
        using var directory = new TemporaryDirectory();
        string program = NativeProgram.CompileOwn("ordered", directory);
        using var cluster = new TestCluster(2) { Seats = true };
        await cluster.StartAllAsync();
        using (NativeProgram writer = NativeProgram.Start(program, Environment(cluster), "write"))
        {
            await writer.WaitForAsync("goes on");
            writer.Say("enough");
            Assert.Equal(0, await writer.EndAsync());
        }
        (int exit, _, string errors) = await WarmRum.RunAsync(
            "snapshot",
            "create",
            "kept",
            "--machines",
            cluster.Machines
        );
        Assert.True(exit == 0, errors + Logs(cluster, 2));
        string[] files = Files(cluster, 2);
        string export = directory.File("export");
        (exit, _, errors) = await WarmRum.RunAsync("snapshot", "export", export, "--machines", cluster.Machines);
        Assert.True(exit == 0, errors);
        string[] whole =
        [
            "ordered: 20480 pages right, 0 wrong, 0 lost",
            "single: 1024 pages right, 0 wrong, 0 lost",
            "order: 32 pairs, 0 broken",
        ];

        // In the place of what is there.
        using (RumProcess killed = await BeginAsync(cluster, export, "--replace"))
        {
            await VerifyAsync(program, cluster, whole);
            await killed.KillAsync();
        }
        await VerifyAsync(program, cluster, whole);
        (exit, _, errors) = await WarmRum.RunAsync([
            "snapshot",
            "restore",
            "--machines",
            cluster.Machines,
            "--replace",
            "--from",
            .. files,
        ]);
        Assert.True(exit == 0, errors);
        await VerifyAsync(program, cluster, whole);

        // Into an empty cluster.
        foreach (string name in (string[])["ordered", "single"])
            Assert.Equal(0, (await WarmRum.RunAsync("segment", "delete", name, "--machines", cluster.Machines)).Exit);
        using (RumProcess killed = await BeginAsync(cluster, export))
        {
            await VerifyAsync(
                program,
                cluster,
                "error rum_open: ",
                "is being restored: the restore of snapshot kept, begun "
            );
            await killed.KillAsync();
        }
        await Eventually.Async(
            async () => (await cluster.StatusAsync()).Silos.Sum(static silo => silo.ChargedBytes) == 0,
            "what it had made is freed",
            () => Logs(cluster, 2)
        );
        await VerifyAsync(program, cluster, "error rum_open: ", "was interrupted. Run it again.");
        foreach (
            string[] more in (string[][])
                [
                    [],
                    ["--free-first"],
                ]
        )
        {
            (exit, _, errors) = await WarmRum.RunAsync([
                "snapshot",
                "restore",
                "--machines",
                cluster.Machines,
                .. more,
                "--from",
                .. files,
            ]);
            Assert.True(exit == 0, errors);
            await VerifyAsync(program, cluster, whole);
        }
    }

    // An import that gets half of its input, and waits for the rest until it is killed.
    private static async Task<RumProcess> BeginAsync(TestCluster cluster, string export, params string[] more)
    {
        RumProcess import = RumProcess.Start(["snapshot", "import", "-", "--machines", cluster.Machines, .. more]);
        byte[] bytes = await File.ReadAllBytesAsync(export);
        await import.FeedAsync(bytes.AsMemory(0, bytes.Length / 2));
        return import;
    }

    // A silo that stands still keeps the leader trying, so that it is in the middle of a cut when it stops itself.
    private static async Task<RumProcess> CreateUnderAnotherLeaderAsync(
        TestCluster cluster,
        RemoteCouncil council,
        int first,
        int third
    )
    {
        IDisposable waits = cluster.Silo(third).Stall();
        RumProcess create = RumProcess.Start("snapshot", "create", "changed", "--machines", cluster.Machines);
        try
        {
            await Eventually.Async(
                async () => (await StatusAsync(council)).Snapshot is { State: SnapshotState.Cutting },
                "the snapshot is being cut",
                () => create.Errors + Logs(cluster)
            );
            using (cluster.Silo(first).Stall())
            {
                waits.Dispose();
                await Eventually.Async(
                    async () => await LeaderAsync(cluster, council) != first,
                    "another silo leads",
                    () => Logs(cluster)
                );
            }
            return create;
        }
        catch
        {
            waits.Dispose();
            create.Dispose();
            throw;
        }
    }

    private static async Task<ClusterStatus> StatusAsync(RemoteCouncil council) =>
        ((StatusAnswer)await council.AskAsync(new Describe(), default)).Status;

    private static async Task<int> LeaderAsync(TestCluster cluster, RemoteCouncil council)
    {
        ClusterStatus status = await StatusAsync(council);
        string leader = status.Council.Single(static seat => seat.Leads).Seat.Endpoint;
        return Enumerable.Range(0, 3).Single(silo => cluster.Address(silo).ToString() == leader);
    }
}
