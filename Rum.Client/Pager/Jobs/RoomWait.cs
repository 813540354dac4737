using Rum.Pager.Paging;

namespace Rum.Pager.Jobs;

/// <summary>
/// Decides how long faults, forks and claims wait while no page can leave. Letting them through may get the job killed,
/// so that happens only where waiting cannot help, or where the memory is there.
/// </summary>
internal sealed class RoomWait(
    JobEngine engine,
    JobBudget budget,
    JobCapacity capacity,
    JobReports reports,
    long timeoutNs
)
{
    private const long SecondNs = 1_000_000_000,
        ProcessNs = SecondNs / 10,
        BatchNs = 10 * SecondNs,
        FullNs = 60 * SecondNs;
    private const int OverdraftPages = 256;

    private long _faultsSinceNs;
    private long _reportNs = SecondNs;
    private bool _hasGivenUp;
    private (long Evictions, bool LacksSlots) _progress;
    private long _progressNs;

    // Writes report their own waits. Those that lack a slot do not.
    private bool LacksSlots => engine.Slots.Free < Math.Max(engine.Evictor.Moving, 1);

    /// <summary>Returns whether it has let faults through.</summary>
    internal bool Step(long nowNs)
    {
        if (engine.Slots.Free > IProcessMemory.BatchPagesMax)
        {
            if (_reportNs > SecondNs)
                reports.Say("rum: the silos have granted capacity, and the program continues");
            (_reportNs, _hasGivenUp) = (SecondNs, false);
        }
        bool lacksSlots = LacksSlots,
            waits =
                engine.Core.Faults.Waiting > 0 && engine.Room.Available <= 0 || lacksSlots && engine.Evictor.Moving > 0;
        if (!waits)
            _faultsSinceNs = nowNs;
        long waitedNs = WithoutProgressNs(_faultsSinceNs, nowNs);
        if (waitedNs == 0 || !(lacksSlots ? GivesUpOnSilos(waitedNs) : GivesUpOnProcesses(waitedNs)))
            return false;
        bool helps = engine.Room.Available <= 0;
        engine.Room.Overdraw(OverdraftPages);
        engine.Evictor.Unstick();
        reports.Overdrawn();
        return helps;
    }

    /// <summary>
    /// Whether a fork or a claim that began to wait at <paramref name="sinceNs"/> goes on without room. It does when no
    /// page has left for <paramref name="patienceNs"/>, but it waits for the silos as long as a fault would.
    /// </summary>
    internal bool GivesUp(long sinceNs, long patienceNs, long nowNs)
    {
        long waitedNs = WithoutProgressNs(sinceNs, nowNs);
        return waitedNs >= patienceNs && (!LacksSlots || GivesUpOnSilos(waitedNs));
    }

    // Progress is an eviction, a write that has its slot, or new slots: no page could leave before they came.
    private long WithoutProgressNs(long sinceNs, long nowNs)
    {
        (long Evictions, bool LacksSlots) progress = (engine.Core.Counts.Evictions, LacksSlots);
        if (progress != _progress || !progress.LacksSlots && !engine.Core.Writer.IsIdle)
            (_progress, _progressNs) = (progress, nowNs);
        return nowNs - Math.Max(sinceNs, _progressNs);
    }

    // All pages are pinned, or the processes that have pages are forking or stopped.
    private bool GivesUpOnProcesses(long waitedNs) =>
        engine.Evictor.IsStuck || waitedNs > (engine.Core.Evictor.Moving > 0 ? BatchNs : ProcessNs);

    private bool GivesUpOnSilos(long waitedNs)
    {
        if (capacity.IsFull && budget.HasSpareMemory)
            return true;
        long limitNs =
            timeoutNs > 0 ? timeoutNs
            : capacity.IsFull ? FullNs
            : long.MaxValue;
        if (waitedNs >= _reportNs)
        {
            _reportNs += Math.Min(3 * _reportNs, FullNs);
            reports.WaitsForCapacity(limitNs == long.MaxValue ? null : Math.Max(limitNs - waitedNs, 0) / 1e9);
        }
        return _hasGivenUp |= waitedNs > limitNs;
    }
}
