namespace Rum.FastPath.Client;

/// <summary>A read or write of one page, from its start. A write pads short data with zeros.</summary>
internal readonly record struct PageTransfer(long Page, Memory<byte> Data, bool Writes)
{
    /// <summary>If positive, it instead discards so many pages of one extent, which then read as zeros.</summary>
    public int Trims { get; init; }

    /// <summary>Whether it instead marks the page's extent as lost.</summary>
    public bool Loses { get; init; }

    /// <summary>Null for the segment of its job.</summary>
    public SegmentHandle? Segment { get; init; }
}
