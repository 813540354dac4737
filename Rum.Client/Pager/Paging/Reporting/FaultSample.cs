using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

/// <summary>A page fault, from its arrival until the page was there. Times are of the monotonic clock.</summary>
internal readonly record struct FaultSample(SegmentHandle Segment, long Page, long BeganNs, long EndedNs);
