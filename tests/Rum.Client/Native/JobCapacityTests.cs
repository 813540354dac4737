using Rum.Silo.Reporting;

namespace Rum.Native.Tests;

/// <summary>Jobs under <c>rum run</c> on silos that are small, full, unresponsive or restarted.</summary>
[NeedsFaultsInSystemCalls]
public sealed class JobCapacityTests(NativePrograms programs, JobSilo shared) : IClassFixture<JobSilo>
{
    private const long Mib = 1 << 20;
    private const string Waits = "rum: the program waits";

    [Theory]
    [InlineData("reads_its_memory_twice", 160, "96M")]
    [InlineData("has_forked_readers", 80, "128M")]
    public Task A_job_needs_capacity_only_for_what_is_not_local(string test, int localMib, string remote) =>
        PassesAsync(test, localMib, remote);

    // In make soak the readers fetch 14 GiB, which takes minutes beside other tests.
    [Theory]
    [Trait("kind", "long")]
    [InlineData("reads_a_gibibyte", "448M")]
    [SoakData("has_sixteen_readers_of_a_gibibyte", "1280M")]
    public Task A_job_of_a_gibibyte_finishes_with_768_MiB(string test, string remote) =>
        PassesAsync(test, 768, remote, secondsMax: 900);

    [Fact]
    public Task A_fork_does_not_halve_the_cache_while_room_is_claimed() =>
        PassesAsync("forks_while_room_is_claimed", 160, shared.Cluster);

    [Fact]
    public Task A_claim_does_not_forget_memory_that_is_not_paged_yet() =>
        PassesAsync("claims_room_before_it_is_paged", 160, shared.Cluster);

    [Fact]
    public async Task A_stopped_process_does_not_hold_up_the_others()
    {
        using var group = new LimitedGroup(128 * Mib);
        using RumProcess job = Start(shared.Cluster, group, "goes_on_beside_a_stopped_process");
        await job.SaysAsync("the pages of a stopped process cannot leave");
        job.Say("");
        await PassesAsync(job);
    }

    [Fact]
    public async Task A_job_that_starts_during_an_outage_uses_the_silos_when_they_are_back()
    {
        using var group = new LimitedGroup(64 * Mib);
        using var cluster = new TestCluster(1);
        await cluster.StartAllAsync();
        IDisposable stall = cluster.Silo(0).Stall();
        using RumProcess job = Start(cluster, group, "uses_memory_of_every_kind");
        using (stall)
            await job.SaysAsync(Waits);
        await PassesAsync(job);
    }

    [Fact]
    public Task Recycled_pages_read_as_zeros() => PassesAsync("finds_zeros_in_new_memory", 80, shared.Cluster);

    [Fact]
    public Task The_break_moves_exactly_as_asked_although_more_is_mapped() =>
        PassesAsync("moves_its_break", 64, shared.Cluster);

    [Fact]
    public async Task Freed_memory_returns_its_capacity()
    {
        using var group = new LimitedGroup(48 * Mib);
        TestCluster cluster = shared.Cluster;
        using RumProcess job = Start(cluster, group, "frees_most_and_pauses");
        await job.SaysAsync("paused");
        await Eventually.Async(async () => (await cluster.StatusAsync()).ChargedBytes < 80 * Mib, "capacity returns");
        job.Say("");
        await PassesAsync(job);
    }

    [Theory]
    [InlineData("exec \"$@\"", "exec \"$@\"", 0)]
    [InlineData("exec \"$@\"", "\"$@\"; exit 7", 7)]
    [InlineData("\"$@\"; exit 8", "exec \"$@\"", 8)]
    [Trait("kind", "long")]
    public async Task The_exit_of_a_container_returns_its_capacity(string init, string first, int exit)
    {
        using var group = new LimitedGroup(64 * Mib);
        TestCluster cluster = shared.Cluster;
        string[] container = ["unshare", "--pid", "--fork", "--mount-proc", "sh", "-c", init, "-"];
        // The outer rum run only sets the variables, so that the job starts inside the container.
        using var job = RumProcess.Start(
            new Dictionary<string, string> { ["RUM_MACHINES"] = cluster.Machines },
            [
                .. (string[])["run", "--lease", "30m", "--", "sh", "-c"],
                "echo $$ > \"$0\"; export LIBRARY=$LD_PRELOAD; unset LD_PRELOAD RUM_RUN_JOB; exec \"$@\"",
                group.Processes,
                .. container,
                .. (string[])["sh", "-c", "LD_PRELOAD=$LIBRARY exec \"$@\"", "-", "sh", "-c", first, "-"],
                programs.Compile("job"),
                "uses_memory_of_every_kind",
            ]
        );
        Assert.True(await job.ExitAsync() == exit && job.Output.Contains("ok "), job.Said);
        await Eventually.Async(async () => (await cluster.StatusAsync()).ChargedBytes == 0, "capacity returns");
    }

    [Fact]
    public async Task A_job_without_remote_pages_survives_the_restart_of_its_silo()
    {
        using var group = new LimitedGroup(64 * Mib);
        using var cluster = new TestCluster(1);
        await cluster.StartAllAsync();
        using RumProcess job = Start(cluster, group, "grows_after_a_pause");
        await job.SaysAsync("paused");
        await cluster.RestartAsync(0);
        job.Say("");
        await PassesAsync(job);
    }

    [Fact]
    public async Task A_program_that_starts_during_an_outage_waits_and_says_so()
    {
        using var group = new LimitedGroup(64 * Mib);
        using var cluster = new TestCluster(1);
        await cluster.StartAllAsync();
        using RumProcess job = Start(cluster, group, "uses_memory_of_every_kind", "echo paused; read line;");
        await job.SaysAsync("paused");
        using (cluster.Silo(0).Stall())
        {
            job.Say("");
            await job.SaysAsync(Waits);
            // The pager needs more than the usual reserve of 4 MiB to connect to several silos.
            Assert.InRange(group.AnonymousBytes, 32 * Mib, 57 * Mib);
        }
        await PassesAsync(job);
    }

    [Theory, InlineData("forks_after_a_pause"), InlineData("shares_after_a_pause")]
    public async Task Forks_and_shared_mappings_wait_while_writes_are_not_answered(string test)
    {
        using var group = new LimitedGroup(64 * Mib);
        using var cluster = new TestCluster(1);
        await cluster.StartAllAsync();
        using RumProcess job = Start(cluster, group, test);
        await job.SaysAsync("paused");
        using (cluster.Silo(0).Stall())
            await KeepsWaitingAsync(job, "The job waits", messages: 3);
        await PassesAsync(job);
    }

    [Fact]
    public async Task A_shared_mapping_waits_while_the_job_has_no_capacity()
    {
        using var group = new LimitedGroup(64 * Mib);
        using var cluster = new TestCluster(1);
        await cluster.StartAllAsync();
        IDisposable stall = cluster.Silo(0).Stall();
        using RumProcess job = Start(cluster, group, "shares_beside_a_heap_that_fits");
        using (stall)
            await KeepsWaitingAsync(job, Waits, messages: 2);
        await PassesAsync(job);
    }

    [Fact]
    public async Task A_job_waits_while_the_silos_are_full_and_continues_when_memory_is_freed()
    {
        using LimitedGroup first = new(64 * Mib),
            second = new(64 * Mib);
        using var cluster = new TestCluster(1) { CouncilMemory = "80M" };
        await cluster.StartAllAsync();
        using RumProcess holder = Start(cluster, first, "pauses_with_its_memory");
        await holder.SaysAsync("paused");
        using RumProcess job = Start(cluster, second, "uses_memory_of_every_kind");
        await job.SaysAsync("Add silos, or free memory on them");
        holder.Say("");
        await PassesAsync(holder);
        await PassesAsync(job);
    }

    [Fact]
    public async Task An_operator_frees_the_memory_of_a_suspended_job()
    {
        using var group = new LimitedGroup(64 * Mib);
        using var cluster = new TestCluster(1);
        await cluster.StartAllAsync();
        using RumProcess job = Start(cluster, group, "pauses_with_its_memory");
        await job.SaysAsync("paused");
        using (group.Suspend())
        {
            SessionReport session = Assert.Single(
                await cluster.AskAsync(ReportJson.Default.IReadOnlyListSessionReport, "session", "list")
            );
            Assert.Equal(30 * 60_000, session.LeaseMs);
            string[] close = ["session", "close", $"{session.Id}", "--machines", cluster.Machines];
            Assert.Equal((0, 1), ((await RumProcess.RunAsync(close)).Exit, (await RumProcess.RunAsync(close)).Exit));
            await Eventually.Async(async () => (await cluster.StatusAsync()).ChargedBytes == 0, "capacity returns");
        }
        Assert.Equal(137, await job.ExitAsync());
    }

    private async Task PassesAsync(string test, int localMib, string remote, int secondsMax = 180)
    {
        using var cluster = new TestCluster(1) { CouncilMemory = remote };
        await cluster.StartAllAsync();
        await PassesAsync(test, localMib, cluster, secondsMax);
    }

    private async Task PassesAsync(string test, int localMib, TestCluster cluster, int secondsMax = 180)
    {
        using var group = new LimitedGroup(localMib * Mib);
        using RumProcess job = Start(cluster, group, test);
        await job.ExitAsync(secondsMax);
        await PassesAsync(job);
    }

    // The last message comes after seconds, in which a job that did not wait would use up the reserve.
    private static async Task KeepsWaitingAsync(RumProcess job, string message, int messages)
    {
        job.Say("");
        await Eventually.Async(
            () => job.HasExited || job.Said.AsSpan().Count(message) >= messages,
            $"the job reports {messages} times that it waits",
            () => job.Said
        );
        Assert.False(job.HasExited, job.Said);
    }

    private static async Task PassesAsync(RumProcess job) =>
        Assert.True(await job.ExitAsync() == 0 && job.Output.Contains("ok "), job.Said);

    // The shell is too small to start a pager, so that starts inside the group.
    private RumProcess Start(TestCluster cluster, LimitedGroup group, string test, string first = "") =>
        RumProcess.Start(
            new Dictionary<string, string> { ["RUM_MACHINES"] = cluster.Machines },
            [
                "run",
                "--lease",
                "30m",
                "--",
                "sh",
                "-c",
                $"{first} echo $$ > \"$0\" && exec \"$@\"",
                group.Processes,
                programs.Compile("job"),
                test,
            ]
        );
}
