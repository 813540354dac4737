using System.Globalization;
using System.Text.RegularExpressions;

namespace Rum.Bench;

/// <summary>A workload with its files, and a first run on local memory that fixes its peak and its output.</summary>
internal sealed partial class PreparedWorkload
{
    private readonly BenchContext _context;
    private readonly Workload _workload;
    private readonly string _directory;
    private readonly WorkloadRun _reference;

    /// <summary>Prepares and runs it. That also fills the page cache, outside of any limited cgroup.</summary>
    public PreparedWorkload(BenchContext context, Workload workload)
    {
        _context = context;
        _workload = workload;
        _directory = workload.Prepare(context);
        _reference = WorkloadRun.Of(context, workload, _directory, []);
        if (_reference.FailureAgainst(_reference) is { } failure)
            throw new BenchException($"{workload.Name} fails without RUM: {failure}: {_reference.Errors}");
    }

    /// <summary>Its peak resident memory without a limit.</summary>
    public long PeakBytes => _reference.PeakBytes;

    public Workload Workload => _workload;

    /// <summary>Runs it once, with its command appended to <paramref name="launcher"/>.</summary>
    public Sample Run(string[] launcher, MemoryCgroup? cgroup = null)
    {
        using ProgramClock? clock = cgroup is null ? null : new ProgramClock(cgroup);
        CpuAccount before = CpuAccount.Now("");
        WorkloadRun run = WorkloadRun.Of(_context, _workload, _directory, launcher, cgroup);
        // It would keep as many CPUs busy as it does on local memory, if it never waited.
        double cpus = Math.Max(1, _reference.CpuSeconds / _reference.Seconds);
        RunCounts counts = RunCounts.Parse(run.Errors) with
        {
            Seconds = run.Seconds,
            MachineCpuSeconds = (CpuAccount.Now("").Busy - before.Busy) / CpuAccount.TicksPerSecond,
            WaitedPct = clock?.Stop() is > 0 and var ran ? 100 * Math.Max(0, 1 - (ran / cpus / run.Seconds)) : null,
        };
        if (run.FailureAgainst(_reference) is not { } failure)
            return Sample.OfLaps([_workload == Workload.Fork ? ForkTime(run) : run.Elapsed]) with { Counts = counts };
        if (cgroup?.OutOfMemoryKills > 0)
            failure = "killed: out of memory";
        if (run.Errors.Length > 0)
            Console.Error.WriteLine($"{_workload.Name}: {failure}: {run.Errors}");
        return new Sample { Failure = failure };
    }

    private static Sample ForkTime(WorkloadRun run)
    {
        double us = double.Parse(MedianLine().Match(run.Errors).Groups[1].Value, CultureInfo.InvariantCulture);
        return run.Elapsed with { P50Us = us, OpsPerSecond = 1e6 / us };
    }

    [GeneratedRegex(@"median: (\d+) us")]
    private static partial Regex MedianLine();
}
