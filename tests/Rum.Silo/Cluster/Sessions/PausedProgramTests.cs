using Rum.Cluster.Tests.Programs;
using Rum.Silo.Reporting;

namespace Rum.Cluster.Tests.Processes;

/// <summary>A program that sends no heartbeats keeps its memory, unless its process is known to have exited.</summary>
public sealed class PausedProgramTests : IDisposable
{
    private const string Most = "160";

    private readonly TestCluster _cluster = new(1, "--lease", "3s");

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public async Task A_paused_program_keeps_its_memory_although_another_asks_for_it()
    {
        await _cluster.StartAllAsync();
        using Holder paused = new(_cluster),
            other = new(_cluster);
        await paused.DoAsync($"alloc heap {Most} 7");
        using (paused.Process.Stall())
        {
            await UnresponsiveAsync();
            Assert.Contains("Unresponsive programs hold", await other.AskAsync($"alloc heap {Most} 8"));
        }
        await paused.DoAsync("check heap 0 7");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_killed_programs_capacity_returns_without_being_asked_for(bool hasChild)
    {
        await _cluster.StartAllAsync();
        using var killed = new Holder(_cluster);
        await killed.DoAsync($"alloc heap {Most} 7");
        if (hasChild)
            await killed.DoAsync("fork");

        await killed.Process.KillAsync();

        await Eventually.Async(async () => (await _cluster.StatusAsync()).ChargedBytes == 0, "its memory is freed");
        await _cluster.Silo(0).SaysAsync("its process had exited");
    }

    [Fact]
    public async Task A_jobs_capacity_returns_when_its_whole_cgroup_is_killed()
    {
        Needs.FaultsInSystemCalls();
        await _cluster.StartAllAsync();
        using var directory = new TemporaryDirectory();
        using var group = new LimitedGroup(64 << 20);
        using NativeProgram job = NativeProgram.Start(
            group.Launcher[0],
            new() { ["RUM_MACHINES"] = _cluster.Machines },
            [
                .. group.Launcher[1..],
                "env",
                $"LD_PRELOAD={Path.Combine(AppContext.BaseDirectory, "librum-preload.so")}",
                NativeProgram.CompileOwn("occupy", directory),
                "96",
                "0",
            ]
        );
        await job.WaitForAsync("filled");
        Assert.NotEqual(0, (await _cluster.StatusAsync()).ChargedBytes);

        group.Kill();

        await Eventually.Async(async () => (await _cluster.StatusAsync()).ChargedBytes == 0, "its memory is freed");
        await _cluster.Silo(0).SaysAsync("its process had exited");
    }

    [Fact]
    public async Task A_takeover_fences_only_its_segment()
    {
        await _cluster.StartAllAsync();
        using var paused = new Holder(_cluster);
        await paused.DoAsync("alloc heap 8 7", "create kept 8 8", "create taken 8 9");
        using (paused.Process.Stall())
        {
            await UnresponsiveAsync();
            await Holder.RunAsync(_cluster, "write taken", "check taken 0 9", "fill taken 0 10");
        }

        await paused.DoAsync("check heap 0 7", "check kept 0 8", "fill kept 0 11");
        Assert.Contains("failed", await paused.AskAsync("flush taken"));
        // It must see neither its successor's bytes nor zeros.
        Assert.StartsWith("exited", await paused.AskAsync("check taken 0 9"), StringComparison.Ordinal);
        Assert.NotEqual(0, await paused.Process.ExitAsync());
        await Holder.RunAsync(_cluster, "read taken", "check taken 0 10", "read kept", "check kept 0 11");
    }

    [Fact]
    public async Task A_reader_starts_in_a_cluster_without_free_capacity()
    {
        await _cluster.StartAllAsync();
        await Holder.RunAsync(_cluster, "create all 256 7");
        await Holder.RunAsync(_cluster, "read all", "check all 0 7");
    }

    private Task UnresponsiveAsync() =>
        Eventually.Async(
            async () =>
                (await _cluster.AskAsync(ReportJson.Default.IReadOnlyListSessionReport, "session", "list")).Any(
                    static it => it.SilentSeconds > 0
                ),
            "its lease has run out"
        );
}
