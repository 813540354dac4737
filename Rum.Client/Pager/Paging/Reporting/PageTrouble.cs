using Rum.Core;

namespace Rum.Pager.Paging;

/// <summary>A page that can't be had or can't be stored.</summary>
/// <param name="Segment">Its segment.</param>
/// <param name="Page">Its number in the segment.</param>
/// <param name="Writing">A write-back waits, not a fault.</param>
/// <param name="Status">The last answer; TimedOut when there was none.</param>
/// <param name="WaitedNs">For how long.</param>
/// <param name="NoRoom">It was not asked for: the cache is full of pages that a lost shard can't take;
/// <paramref name="Status"/> is theirs.</param>
internal readonly record struct PageTrouble(
    FastPath.Client.SegmentHandle Segment,
    long Page,
    bool Writing,
    PageStatus Status,
    long WaitedNs,
    bool NoRoom = false
);
