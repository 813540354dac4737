using System.Text.Json;

namespace Rum.Native.Tests;

/// <summary>What a job tells its owner about its memory, and what its program can tell the pager.</summary>
[NeedsFaultsInSystemCalls]
public sealed class JobSummaryTests(NativePrograms programs) : IDisposable
{
    private const long PeakBytes = 96 << 20;
    private const string Advice =
        @"ask for (\d+M to halve the waiting, or )?\d+M to need no paging \(--mem, MemoryMax\)\.";

    private readonly TemporaryDirectory _directory = new();

    private string Program => programs.Compile("summary.dynamic");

    private string ReportFile => _directory.File("report.json");

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("\"$0\" peaks_briefly; true"), InlineData("exec \"$0\" peaks_briefly")]
    public async Task Statistics_end_with_one_summary_and_leave_out_unused_transports(string script)
    {
        using RumProcess job = Start("--stats", "--cache", "32M", "--", "sh", "-c", script, Program);
        Assert.Equal(0, await job.ExitAsync());
        Assert.Equal(1, job.Errors.Split("evictions").Length - 1);
        Assert.Matches(
            $@"\nPeak memory: .* remote, .* unpageable\.\nThe job ran .* for pages\.\nNext time, {Advice}$",
            job.Errors
        );
        Assert.Single(job.Errors.Split('\n'), static line => line.Contains("_bytes_sent"));
        Assert.DoesNotContain("dpdk", job.Errors);
        Assert.InRange(Figure("job", "peak_remote_bytes"), PeakBytes - (33 << 20), PeakBytes);
        Assert.InRange(Figure("job", "peak_bytes"), PeakBytes, PeakBytes + (24 << 20));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_signal_that_ends_the_job_leaves_its_summary(bool isKill)
    {
        using RumProcess job = Start("--stats", "--cache", "8M", "--", Program, "waits_for_a_signal");
        await job.SaysAsync("filled");
        await Eventually.Async(() => File.ReadAllText(ReportFile).Contains("\"running\""), "the report is written");
        Assert.Equal(isKill ? 137 : 143, await (isKill ? job.KillAsync() : job.StopAsync()));
        await job.WaitForErrorAsync("Next time, ask for");
        Assert.Contains("\"state\":\"ended\"", File.ReadAllText(ReportFile));
        Assert.InRange(Figure("pager", "evictions"), 4096, long.MaxValue);
    }

    [Fact]
    public async Task A_report_alone_prints_nothing_and_has_the_brief_peak_of_a_child_that_fits()
    {
        using RumProcess job = Start("--", "sh", "-c", "\"$0\" peaks_briefly; true", Program);
        Assert.Equal((0, ""), (await job.ExitAsync(), job.Errors));
        Assert.Equal(0, Figure("job", "peak_remote_bytes"));
        Assert.InRange(Figure("job", "peak_bytes"), PeakBytes - (2 << 20), long.MaxValue);
    }

    [Theory, InlineData("peaks_briefly"), InlineData("keeps_zeros")]
    public void Under_the_suggested_limit_no_page_leaves(string test)
    {
        RunUnder(PeakBytes / 2);
        long limit = Figure("job", "no_paging_limit_bytes");
        Assert.InRange(Figure("job", "half_wait_limit_bytes"), PeakBytes / 2, limit);
        Assert.InRange(limit, PeakBytes, PeakBytes + (64 << 20));
        RunUnder(limit);
        Assert.Equal(0, Figure("pager", "evictions"));

        void RunUnder(long bytes)
        {
            using var group = new LimitedGroup(bytes);
            Passes("summary.dynamic", test, ("RUM_RUN_REPORT", ReportFile), group.Launcher);
        }
    }

    [Fact]
    public async Task A_job_that_mostly_waits_says_what_would_help()
    {
        using RumProcess job = Start("--cache", "4M", "--", Program, "reads_at_random_for_ever");
        await job.WaitForErrorAsync("the job waited");
        await job.KillAsync();
        Assert.Matches(
            $@"^rum: the job waited for pages \d+ of the last 30 s\. By its use so far, {Advice}$",
            job.Errors
        );
    }

    [Theory]
    [InlineData("summary.dynamic", "advises_cold_while_it_fits")]
    [InlineData("summary.dynamic", "advises_pageout_while_it_pages")]
    [InlineData("summary.static", "advises_pageout_while_it_pages")]
    public void Memory_that_the_program_calls_cold_leaves_first(string program, string test) =>
        Passes(program, test, ("RUM_CACHE", "60M"), []);

    private RumProcess Start(params string[] words) =>
        RumProcess.Start(
            new Dictionary<string, string> { ["RUM_START_TIMEOUT"] = "60s" },
            ["run", "--machines", programs.Machines, "--require", "--report", ReportFile, .. words]
        );

    private void Passes(string program, string test, (string, string) setting, string[] launcher)
    {
        (int code, string output) = programs.Run(
            [("RUM_MACHINES", programs.Machines), ("RUM_START_TIMEOUT", "60s"), ("RUM_RUN_REQUIRE", "on"), setting],
            [.. launcher, "/usr/bin/env", "LD_PRELOAD=librum-preload.so", "env"],
            program,
            test
        );
        Assert.True(code == 0, output);
    }

    private long Figure(string group, string name)
    {
        using var report = JsonDocument.Parse(File.ReadAllText(ReportFile));
        return report.RootElement.GetProperty(group).GetProperty(name).GetInt64();
    }
}
