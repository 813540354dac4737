using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Council;
using Rum.Silo.Reporting;

namespace Rum.Cluster.Tests.Processes;

/// <summary>Real silos on a small disk that is filled and freed again, under programs.</summary>
public sealed class FullDiskTests
{
    private const int LeaseSeconds = 4;

    public FullDiskTests()
    {
        if (!OwnNetwork.Works("unshare", "-m", "mount", "-t", "tmpfs", "rum", "/mnt"))
            Assert.Skip("a small disk can't be made here: it takes the permission to mount in a namespace");
    }

    [Fact]
    [Trait("kind", "long")]
    [Trait("plane", "static")]
    public async Task TheOnlySeatsSiloServesPagesOnAFullDiskAndDecidesAgainWhenThereIsRoom()
    {
        using var directory = new TemporaryDirectory();
        string program = NativeProgram.CompileOwn("worker", directory);
        using var cluster = new TestCluster(1, "--lease", $"{LeaseSeconds}s", "--lease-grace", "0s") { Disk = "1m" };
        await cluster.StartAllAsync();
        using NativeProgram worker = NativeProgram.Start(
            program,
            new() { ["RUM_MACHINES"] = cluster.Machines, ["RUM_CACHE"] = "8M" }
        );
        await worker.WaitForAsync("ready");
        string ballast = Fill(cluster);
        CouncilAnswer refused = await DecideUntilAsync(cluster, "this is its only member", static answer =>
            answer.Error == RumError.Unavailable
        );
        Assert.Contains("No space left on device", refused.Message);

        // For longer than the program's lease, with the seat's own word for how long it is.
        int rounds = 0;
        worker.Say("touch");
        await worker.WaitForAsync($"touched {++rounds}");
        SeatReport? seat = null;
        await Eventually.Async(
            async () => (seat = Assert.Single((await cluster.StatusAsync()).Council)).AnsweredMs >= 2000 * LeaseSeconds,
            "the disk is full for two leases",
            () => $"{seat}"
        );
        worker.Say("touch");
        await worker.WaitForAsync($"touched {++rounds}");
        Assert.Contains(cluster.Data, seat!.Trouble);
        Assert.Equal("ready\n", (await cluster.GetAsync(0, "/health/ready")).Text);
        Assert.Contains("No space left on device", (await cluster.GetAsync(0, "/health")).Text);
        Assert.Contains("not voting", (await WarmRum.RunAsync("status", "--machines", cluster.Machines)).Output);

        File.Delete(ballast);
        await cluster.Silo(0).WaitForErrorAsync("votes again");
        worker.Say("alloc");
        await worker.WaitForAsync("allocated");
        worker.Say("touch");
        await worker.WaitForAsync($"touched {++rounds}");
        Assert.True(await worker.EndAsync() == 0, worker.Output);
        Assert.Equal(1, cluster.Silo(0).Errors.Split("does not vote until").Length - 1);
        Assert.Equal(0, await cluster.Silo(0).StopAsync());
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task TheOthersDecideWhileOneSeatsDiskIsFull()
    {
        using var cluster = new TestCluster(3) { Seats = true, Disk = "1m" };
        await cluster.StartAllAsync();
        await VotesAsync(cluster, 3);
        string ballast = Fill(cluster);
        await DecideUntilAsync(cluster, "Until then 2 of 3 members vote", static answer =>
            answer.Error == RumError.None
        );

        await VotesAsync(cluster, 2);
        SeatReport full = (await cluster.StatusAsync()).Council.Single(seat =>
            seat.Endpoint == cluster.Address(0).ToString()
        );
        Assert.Contains("No space left on device", full.Trouble);
        Assert.Contains("the council of 3 cannot lose another silo now", (await cluster.StatusAsync()).Survivable);

        File.Delete(ballast);
        await VotesAsync(cluster, 3);
        Assert.False(cluster.Silo(0).HasExited);
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task ASnapshotThatTheDiskHasNoRoomForIsReportedAndTheSiloGoesOn()
    {
        using var directory = new TemporaryDirectory();
        using var cluster = new TestCluster(2) { Seats = true, Disk = "4m" };
        await cluster.StartAllAsync();
        using NativeProgram writer = NativeProgram.Start(
            NativeProgram.CompileOwn("ordered", directory),
            new()
            {
                ["RUM_MACHINES"] = cluster.Machines,
                ["RUM_CACHE"] = "8M",
                ["RUM_TRANSPORT"] = "udp",
            },
            "write"
        );
        await writer.WaitForAsync("goes on");

        (int exit, _, string errors) = await WarmRum.RunAsync(
            "snapshot",
            "create",
            "large",
            "--machines",
            cluster.Machines
        );

        // It is complete unless the segment with one copy is on that silo.
        (int expected, string message) = await cluster.HoldsAsync(0, "single")
            ? (1, "cannot be written: No space left on device")
            : (0, "could not save its copies");
        Assert.True(exit == expected && errors.Contains(message), errors + cluster.Silo(0).Errors);
        await Eventually.Async(
            async () =>
                (await cluster.StatusAsync()).Recovery!.SnapshotProblems.Any(static it =>
                    it.Contains("cannot be written: No space left on device")
                ),
            "rum status reports the disk"
        );
        Assert.Empty(Directory.GetFiles(Path.Combine(DiskOf(cluster), "snapshots"), "*.rumsnap*"));
        writer.Say("enough");
        Assert.True(await writer.EndAsync() == 0, writer.Output);
    }

    private static string DiskOf(TestCluster cluster) => $"/proc/{cluster.Silo(0).Id}/root{cluster.Data}";

    private static string Fill(TestCluster cluster)
    {
        string path = Path.Combine(DiskOf(cluster), "ballast");
        using FileStream ballast = File.Create(path, 1);
        try
        {
            while (true)
                ballast.Write(new byte[4096]);
        }
        catch (IOException)
        {
            // No more goes into it.
        }
        return path;
    }

    /// <summary>The log's last block has room for some decrees more.</summary>
    private static async Task<CouncilAnswer> DecideUntilAsync(
        TestCluster cluster,
        string said,
        Predicate<CouncilAnswer> last
    )
    {
        using RemoteCouncil council = cluster.Council();
        CouncilAnswer? answer = null;
        await Eventually.Async(
            async () =>
            {
                answer = await council.AskAsync(
                    new CommandRequest(
                        default,
                        new OpenSession((UInt128)Random.Shared.NextInt64() + 1, "", "filler", 600_000)
                    ),
                    default
                );
                return cluster.Silo(0).Errors.Contains(said) && last(answer);
            },
            $"'{said}' from the silo with the full disk",
            () => $"{answer}\n{cluster.Silo(0).Errors}"
        );
        return answer!;
    }

    private static Task VotesAsync(TestCluster cluster, int seats) =>
        Eventually.Async(
            async () =>
                await StatusAsync(cluster) is { } status
                && status.Council.Count(seat =>
                    seat is { Role: not "candidate", AnsweredMs: < 1000, Behind: 0, Trouble: "" }
                ) == seats,
            $"{seats} seats vote",
            () => cluster.Silo(0).Errors
        );

    // While there is no leader yet nobody answers.
    private static async Task<ClusterReport?> StatusAsync(TestCluster cluster)
    {
        using RemoteCouncil council = cluster.Council();
        return await council.AskAsync(new Describe(), default) is StatusAnswer answer
            ? ReportMapper.Report(answer.Status)
            : null;
    }
}
