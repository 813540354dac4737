using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

/// <summary>
/// Some page faults, for traces: one in <see cref="Every"/>, and each that took <see cref="SlowNs"/>.
/// Engines add them, and one other thread takes them. A sample is left out if the ring is full or busy.
/// </summary>
internal sealed class FaultSamples
{
    /// <summary>Of so many faults one is kept, beginning with the first.</summary>
    public const int Every = 1000;

    /// <summary>Each fault that takes so long is kept.</summary>
    public const long SlowNs = 10_000_000;

    /// <summary>So many are kept until they are taken. A power of two.</summary>
    public const int Room = 256;

    private readonly FaultSample[] _ring = new FaultSample[Room];
    private long _faults;
    private int _adding;

    // Taken is never ahead of added, and each has one writer.
    private uint _added,
        _taken;

    /// <summary>Notes a fault that is resolved.</summary>
    public void Add(in SegmentHandle segment, long page, long beganNs, long endedNs)
    {
        bool isTurn = (Interlocked.Increment(ref _faults) - 1) % Every == 0;
        if ((!isTurn && endedNs - beganNs < SlowNs) || Interlocked.Exchange(ref _adding, 1) != 0)
            return;
        uint added = _added;
        if (added - Volatile.Read(ref _taken) < Room)
        {
            _ring[added % Room] = new FaultSample(segment, page, beganNs, endedNs);
            Volatile.Write(ref _added, added + 1);
        }

        Volatile.Write(ref _adding, 0);
    }

    /// <summary>The oldest that nobody has taken; false: there is none.</summary>
    public bool TryTake(out FaultSample sample)
    {
        uint taken = _taken;
        sample = default;
        if (taken == Volatile.Read(ref _added))
            return false;
        sample = _ring[taken % Room];
        Volatile.Write(ref _taken, taken + 1);
        return true;
    }
}
