using Rum.Core;
using Rum.FastPath.Linux;
using Rum.Pager.Paging;

namespace Rum.Pager.Jobs;

/// <summary>
/// Tells a job's owner what it needs: once while it waits much, and at its end with <c>--stats</c> and <c>--report</c>.
/// The job ends with its first process. The report file is also written meanwhile, because the pager may be killed
/// with the job.
/// </summary>
internal sealed class SummaryReports(
    JobOptions options,
    IJobCluster cluster,
    JobEngine engine,
    JobBudget budget,
    JobReports reports
)
{
    private const long ReportEveryNs = 10_000_000_000;

    // The pager keeps batches of pages free, and fills pages ahead of scans.
    private const long MarginBytes = 4 << 20;

    // The peak of a program with a garbage collector differs from run to run.
    private const int MarginPart = 128;

    private readonly long _startNs = MonotonicClock.NowNs;
    private readonly WaitWindow _window = new(MonotonicClock.NowNs);
    private JobProcess? _first;
    private long _reportNs;
    private bool _saidSlow;

    internal void Add(JobProcess process) => _first = process.Flags.HasFlag(JoinFlags.First) ? process : _first;

    /// <summary>Called now and then.</summary>
    internal void Check(long nowNs)
    {
        if (!_saidSlow && _window.Add(engine.Core.Counts.WaitedNs, nowNs))
        {
            _saidSlow = true;
            reports.Say(
                $"rum: the job waited for pages {_window.WaitedSeconds} of the last {WaitWindow.Seconds} s. "
                    + $"By its use so far, {Summarize().Advice}"
            );
        }
        if (_first is not null && nowNs >= _reportNs)
        {
            _reportNs = nowNs + ReportEveryNs;
            WriteReport(hasEnded: false);
        }
    }

    /// <summary>A process exits, or has been killed.</summary>
    internal void End(JobProcess process)
    {
        if (process != _first)
            return;
        _first = null;
        WriteReport(hasEnded: true);
        if (options.PrintsStatistics)
            process.Stderr.TryWriteLine(cluster.DescribeStatistics() + Summarize().Lines);
    }

    /// <summary>A process has exited, was killed, or has called exec.</summary>
    internal void Remove(JobProcess process)
    {
        if (!process.Control.IsExecuting)
            End(process);
        else if (process == _first)
            _first = null;
    }

    // Up to three significant digits of whole MiB.
    private static long RoundUp(long bytes)
    {
        long step = 1 << 20;
        while (bytes > 1000 * step)
            step *= 10;
        return (bytes + step - 1) / step * step;
    }

    private void WriteReport(bool hasEnded)
    {
        if (options.ReportFile is not { } path)
            return;
        string json = cluster.DescribeAsJson(Summarize(), hasEnded);
        if (reports.Stderr.WriteFile(path, json, waits: hasEnded) is { } failure)
            reports.Say($"rum: cannot write the report: {failure}");
    }

    private JobSummary Summarize()
    {
        JobPeaks peaks = budget.Peaks;
        RefaultDistances distances = engine.Core.Policy.Distances;
        long waitedNs = engine.Core.Counts.WaitedNs,
            peak = peaks.Total << Layout.PageShift,
            fitting = RoundUp(FreeMemory.LimitFor(peak + peak / MarginPart + MarginBytes)),
            limit = budget.HasOwnLimit
                ? budget.LimitBytes
                : FreeMemory.LimitFor((distances.CachePages + peaks.Unpageable) << Layout.PageShift);
        long? halving = distances.ExtraPagesToSpare(waitedNs / 2.0) is { } extra
            ? RoundUp(limit + (extra << Layout.PageShift))
            : null;
        return new(
            peak,
            peaks.Remote << Layout.PageShift,
            peaks.Unpageable << Layout.PageShift,
            waitedNs,
            MonotonicClock.NowNs - _startNs,
            halving < fitting ? halving : null,
            fitting
        );
    }
}
