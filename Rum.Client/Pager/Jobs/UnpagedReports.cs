using Rum.Core;
using Rum.Core.Configuration;
using Rum.FastPath.Linux;

namespace Rum.Pager.Jobs;

/// <summary>
/// Names the memory that takes up a job's limit and is not paged. It is counted in advance, because nothing is left
/// to count after a kill.
/// </summary>
internal sealed class UnpagedReports(FreeMemory free, JobBudget budget)
{
    // Parts of the limit: more is worth a warning, or a mention in another message.
    private const int WarnedPart = 4,
        MentionedPart = 8;

    private readonly int _ownStatm = ProcFile.Open("/proc/self/statm");
    private readonly UnpagedMemory _counted = new(),
        _announced = new();
    private bool _warned;

    /// <summary>A process maps or locks memory. Returns a warning for it to print, once for each kind.</summary>
    internal string? Announce(ulong argument)
    {
        var kind = (UnpagedKind)(argument % Layout.PageSize);
        long bytes = (long)argument - (long)kind;
        if (kind > UnpagedKind.Shared || bytes <= budget.LimitBytes / WarnedPart)
            return null;
        (long before, _announced[kind]) = (_announced[kind], bytes);
        return before == 0 ? Warning(UnpagedMemory.Describe(kind, bytes)) : null;
    }

    /// <summary>Called now and then. Returns a warning, once, about a process whose small mappings add up.</summary>
    internal string? Check(JobProcess[] processes)
    {
        long pages = ProcFile.AnonymousPages(_ownStatm);
        foreach (JobProcess process in processes)
        {
            // The cgroup still counts the memory of a process that is exiting.
            if (process.AnonymousPages is not (> 0 and var own))
                return null;
            pages += own;
        }
        _counted.Clear();
        _counted[UnpagedKind.Shared] = free.Tightest?.Shared ?? 0;
        _counted[UnpagedKind.OtherPrograms] = (free.Tightest?.Anonymous ?? 0) - (pages << Layout.PageShift);
        string? warning = null;
        foreach (JobProcess process in processes)
        {
            _counted.Add(process.Unpaged);
            if (_warned || process.Unpaged.Largest <= Math.Max(budget.LimitBytes / WarnedPart, _announced.Largest))
                continue;
            _warned = true;
            warning =
                $"rum: {Warning(process.Unpaged.DescribeAbove(budget.LimitBytes / WarnedPart))} "
                + $"(process {process.Id})";
        }
        return warning;
    }

    /// <summary>A sentence without its end.</summary>
    internal string Explain() =>
        (_counted.DescribeAbove(budget.LimitBytes / MentionedPart), _announced.DescribeAbove(0)) switch
        {
            ({ } counted, { } mapped) => $"The job mapped {mapped}, and at the last count {counted} stayed local",
            ({ } counted, null) => $"At the last count, {counted} stayed local",
            (null, { } mapped) => $"The job mapped {mapped}, which cannot be paged",
            _ => "Stacks, shared or locked memory, files in tmpfs and programs without RUM's LD_PRELOAD stay local",
        };

    private string Warning(string? memory) =>
        $"{memory} cannot be paged, and the job's limit is {ByteSize.Format(budget.LimitBytes)}";
}
