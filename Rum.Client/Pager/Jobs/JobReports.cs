using Rum.Core;
using Rum.Core.Configuration;
using Rum.FastPath.Linux;
using Rum.Pager.Paging;

namespace Rum.Pager.Jobs;

/// <summary>What the user is told about a job, on the stderr of its oldest process that has one.</summary>
internal sealed class JobReports(FreeMemory free, JobBudget budget, CacheRoom room, JobCapacity capacity)
{
    // The first check after a job is watched comes before its pages are counted.
    private const int UnpagedChecksMin = 3;

    private const string Stopped = "the pages of a stopped process cannot leave. Continue that process, or end it",
        UnknownOrder =
            "the program moves and frees the same addresses by direct system calls, whose order the kernel does not "
            + "report. If two threads did so at the same moment, data may be lost. Use Linux 6.4 or later",
        StuckMover =
            "the kernel has not finished evicting a page for 10 s. Some kernels hang on a huge page that is in use "
            + "for I/O; see rum doctor, and set RUM_PAGER=copy or turn transparent huge pages off";

    private readonly HashSet<string> _said = [];
    private JobProcess[] _processes = [];
    private string[] _postponed = [];
    private bool _saidFull,
        _saidStopped;
    private int _unpagedChecks;

    internal StderrThread Stderr { get; } = new();

    internal UnpagedReports Unpaged { get; } = new(free, budget);

    /// <summary>Why pages cannot be written now; null if they can.</summary>
    internal string? Outage { get; set; }

    /// <summary>Any thread.</summary>
    internal void Say(string line)
    {
        foreach (JobProcess process in Volatile.Read(ref _processes))
            if (process.Stderr.TryWriteLine(line))
                return;
    }

    /// <summary>Lines for the first process that joins.</summary>
    internal void Postpone(IEnumerable<string> lines) => _postponed = [.. lines];

    internal void Add(JobProcess process)
    {
        Volatile.Write(ref _processes, [.. _processes, process]);
        Array.ForEach(_postponed, Say);
        _postponed = [];
    }

    /// <summary>A process has exited or called exec.</summary>
    internal void Remove(JobProcess process)
    {
        if (free.TakeKills())
        {
            string line =
                $"rum: the kernel killed a process for lack of memory, probably process {process.Id} or a child "
                + $"of it. The limit is {ByteSize.Format(budget.LimitBytes)}, and {WhyShort(process)}";
            if (!process.Stderr.TryWriteLine(line))
                Say(line);
        }
        Volatile.Write(ref _processes, Array.FindAll(_processes, other => other != process));
    }

    /// <summary>Says what keeps a process from being paged safely, each kind once for the job.</summary>
    internal void Hazards(JobProcess process)
    {
        SayOnce(process, process.Pins.Cause);
        bool hasDoubt = process.Moves.TakeDoubt() && !process.Markers.IsOn;
        if (hasDoubt && !_said.Contains(UnknownOrder) && process.Status.HasThreads)
            SayOnce(process, UnknownOrder);
        if (process.IsMoverStuck)
            SayOnce(process, StuckMover);
    }

    internal void KillForLostStores(JobProcess process)
    {
        const int sigkill = 9;
        Say(
            "rum: killing the program: it replaced a mapping by direct system calls while its pages were being "
                + $"copied out, and stores to the new mapping were lost. Use rum swap (process {process.Id})"
        );
        process.Signal(sigkill);
    }

    /// <summary>A fault went ahead although there was no room for its page.</summary>
    internal void Overdrawn()
    {
        if (capacity.IsFull && !_saidFull)
            Say($"rum: the program's memory stays local while the silos are full: {capacity.Explain()}");
        _saidFull = capacity.IsFull;
    }

    /// <summary>Faults wait because no page can leave, for so many more seconds at most.</summary>
    internal void WaitsForCapacity(double? seconds) =>
        Say(
            $"rum: the program waits{(seconds is null ? "" : $" up to {seconds:F0} s")} for remote memory: "
                + $"{capacity.Explain()}. {(capacity.IsFull ? "Add silos, or free memory on them" : "See rum status")}"
        );

    /// <summary>Called now and then.</summary>
    internal void Check(bool watched)
    {
        foreach (JobProcess process in _processes)
        {
            if (!process.Flags.HasFlag(JoinFlags.KeepStderr))
                process.Stderr.Follow();
            if (process.DumpsIncompleteCore)
                SayOnce(process, "the core dump will have zeros in place of remote pages");
        }
        if (watched && Unpaged.Check(_processes) is { } warning)
            Say(warning);
        if (budget.IsHeldByStopped && !_saidStopped && !Array.TrueForAll(_processes, static it => it.IsStopped))
        {
            _saidStopped = true;
            Say($"rum: the job is short of local memory: {Stopped}");
        }
        if (_unpagedChecks == UnpagedChecksMin)
            return;
        bool unpaged = watched && budget.IsLimitedByMemory && room.Size << Layout.PageShift <= budget.LimitBytes / 8;
        _unpagedChecks = unpaged ? _unpagedChecks + 1 : 0;
        if (_unpagedChecks < UnpagedChecksMin)
            return;
        Say(
            $"rum: most of the {ByteSize.Format(budget.LimitBytes)} that the job may use cannot be made remote, which "
                + $"leaves {ByteSize.Format(room.Size << Layout.PageShift)} for its cache. "
                + $"{Unpaged.Explain()}; raise the limit, or use rum swap"
        );
    }

    private void SayOnce(JobProcess process, string? text)
    {
        if (text is not null && _said.Add(text))
            Say($"rum: {text} (process {process.Id})");
    }

    private string WhyShort(JobProcess process) =>
        capacity.IsFull ? $"{capacity.Explain()}. Add silos, or free memory on them"
        : Outage is { } outage ? $"{outage}. See rum status"
        : budget.IsHeldByStopped ? Stopped
        : process.Pins.Cause is { } cause ? cause
        : $"{ByteSize.Format(process.Table.Local << Layout.PageShift)} of its local memory could be paged. "
            + $"{Unpaged.Explain()}; raise the limit, or use rum swap";
}
