namespace Rum.FastPath.Linux;

/// <summary>
/// Yields one thread's CPU, and tells by the time whether another thread ran. A yield that nobody takes lasts from 0.2
/// to 3 us, depending on the CPU's mitigations, so the shortest one so far is the measure.
/// </summary>
internal sealed class CpuYields
{
    internal const long TakenNsMin = 1_000;

    private const long EmptyNsMax = 3_000;

    private long _emptyNs = EmptyNsMax;

    /// <summary>Whether the last yield let another thread run.</summary>
    internal bool WasTaken { get; private set; }

    /// <summary>Returns how long it took.</summary>
    internal long Yield()
    {
        long beforeNs = MonotonicClock.NowNs;
        _ = Scheduling.sched_yield();
        return Note(MonotonicClock.NowNs - beforeNs);
    }

    // A yield that is taken adds two switches and the other thread's system call.
    internal long Note(long tookNs)
    {
        _emptyNs = Math.Min(_emptyNs, tookNs);
        WasTaken = tookNs > Math.Max(2 * _emptyNs, TakenNsMin);
        return tookNs;
    }
}
