using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

/// <summary>What the engine has done since its start.</summary>
internal sealed class PagerCounts(Func<long> clockNs, RefaultDistances distances)
{
    internal long Faults;
    internal long ZeroFills;
    internal long Rescues;
    internal long Fetched;
    internal long Prefetched;

    /// <summary>Pages that didn't land in the slot that they were to come into.</summary>
    internal long Copied;
    internal long Evictions;
    internal long WriteBacks;
    internal long Discards;

    /// <summary>Pages that were fetched or filled ahead of scans.</summary>
    internal long BroughtAhead;

    /// <summary>The sum of the times that faults have taken.</summary>
    internal long WaitedNs;

    private readonly TimeHistogram _faultTimes = new();

    /// <summary>Where some faults are noted; null: nowhere.</summary>
    internal FaultSamples? Samples { get; set; }

    /// <summary>A fault has its page, which is stored in this place if it has one. Returns its time.</summary>
    internal long Resolved(long sinceNs, (SegmentHandle Segment, long Page)? place)
    {
        long nowNs = clockNs();
        Faults++;
        WaitedNs += nowNs - sinceNs;
        _faultTimes.Add(nowNs - sinceNs);
        if (place is var (segment, page))
            Samples?.Add(segment, page, sinceNs, nowNs);
        return nowNs - sinceNs;
    }

    /// <summary>Any thread; the values are then those of slightly different moments.</summary>
    /// <param name="faultTimes">If given, the fault times are added to it instead of being copied.</param>
    internal PagerStatistics Snapshot(CacheRoom room, int waiting, long[]? faultTimes) =>
        new()
        {
            FaultsWithTwice = Math.Max(Faults - (long)distances.SparedByTwice, 0),
            FaultsWithHalfMore = Math.Max(Faults - (long)distances.SparedByHalfMore, 0),
            Faults = Faults,
            WaitedNs = WaitedNs,
            ZeroFills = ZeroFills,
            PagesFetched = Fetched,
            PagesPrefetched = Prefetched,
            PagesCopied = Copied,
            Evictions = Evictions,
            WriteBacks = WriteBacks,
            Rescues = Rescues,
            Discards = Discards,
            ResidentBytes = room.Local << Layout.PageShift,
            CacheBytes = room.Size << Layout.PageShift,
            FaultsWaiting = waiting,
            FaultNs = ReadFaultTimes(faultTimes),
        };

    private long[] ReadFaultTimes(long[]? sum)
    {
        if (sum is null)
            return _faultTimes.Snapshot();
        _faultTimes.AddTo(sum);
        return [];
    }
}
