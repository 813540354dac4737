namespace Rum.Session;

/// <summary>
/// The next shrinking of a segment, and through it all later ones. A pin keeps the cut that was next when it was made,
/// and so learns without a lock whether its bytes are still there.
/// </summary>
internal sealed class SegmentCut
{
    private long _kept;
    private volatile SegmentCut? _next;

    /// <summary>The least length that the segment has had since this was its next cut.</summary>
    internal long Kept
    {
        get
        {
            long kept = long.MaxValue;
            for (SegmentCut cut = this; cut._next is { } next; cut = next)
                kept = Math.Min(kept, cut._kept);
            return kept;
        }
    }

    /// <summary>Records that the segment was cut to a length. Returns the next cut.</summary>
    internal SegmentCut Make(long kept)
    {
        _kept = kept;
        return _next = new SegmentCut();
    }
}
