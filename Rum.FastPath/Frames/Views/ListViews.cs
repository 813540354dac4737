using System.Runtime.InteropServices;

namespace Rum.FastPath.Frames;

/// <summary>A ListSegments or ListExtents, from a replica that is catching up.</summary>
[StructLayout(LayoutKind.Explicit, Pack = 1, Size = FrameHeader.Size)]
internal struct ListRequest
{
    [FieldOffset(0)]
    public FrameHeader Header;

    [FieldOffset(HeaderOffsets.Page)]
    public ulong Cursor;

    /// <summary>The silo's view must be at least this new. Checked for ListSegments only.</summary>
    [FieldOffset(HeaderOffsets.Confirmed)]
    public ulong RequiredViewIndex;
}

/// <summary>The reply to a ListSegments or ListExtents.</summary>
[StructLayout(LayoutKind.Explicit, Pack = 1, Size = FrameHeader.Size)]
internal struct ListReply
{
    [FieldOffset(0)]
    public FrameHeader Header;

    [FieldOffset(HeaderOffsets.Count)]
    public ushort EntryCount;

    /// <summary><see cref="FrameCodec.ListEnd"/> after the last part.</summary>
    [FieldOffset(HeaderOffsets.Page)]
    public ulong NextCursor;
}

/// <summary>Requests the pages of a segment that may differ between replicas.</summary>
[StructLayout(LayoutKind.Explicit, Pack = 1, Size = FrameHeader.Size)]
internal struct ListPagesRequest
{
    [FieldOffset(0)]
    public FrameHeader Header;

    [FieldOffset(HeaderOffsets.Segment)]
    public ulong Segment;

    [FieldOffset(HeaderOffsets.Page)]
    public ulong Cursor;

    [FieldOffset(HeaderOffsets.Token)]
    public ulong WriteToken;

    /// <summary>The silo's view must be at least this new.</summary>
    [FieldOffset(HeaderOffsets.Sequence)]
    public ulong RequiredViewIndex;

    /// <summary>Exclusive; 0 for all extents.</summary>
    [FieldOffset(HeaderOffsets.Confirmed)]
    public uint EndExtent;

    [FieldOffset(HeaderOffsets.Confirmed + sizeof(uint))]
    public uint FirstExtent;
}

/// <summary>The reply to a ListPages.</summary>
[StructLayout(LayoutKind.Explicit, Pack = 1, Size = FrameHeader.Size)]
internal struct ListPagesReply
{
    [FieldOffset(0)]
    public FrameHeader Header;

    [FieldOffset(HeaderOffsets.Count)]
    public ushort EntryCount;

    /// <summary><see cref="FrameCodec.ListEnd"/> after the last part.</summary>
    [FieldOffset(HeaderOffsets.Page)]
    public ulong NextCursor;

    /// <summary>The log index of the silo's view.</summary>
    [FieldOffset(HeaderOffsets.Sequence)]
    public ulong ViewIndex;
}

/// <summary>Requests the versions of consecutive pages of one extent.</summary>
[StructLayout(LayoutKind.Explicit, Pack = 1, Size = FrameHeader.Size)]
internal struct ListVersionsRequest
{
    [FieldOffset(0)]
    public FrameHeader Header;

    [FieldOffset(HeaderOffsets.Segment)]
    public ulong Segment;

    [FieldOffset(HeaderOffsets.Page)]
    public ulong FirstPage;

    [FieldOffset(HeaderOffsets.Count)]
    public ushort PageCount;

    /// <summary>Silos ignore it.</summary>
    [FieldOffset(HeaderOffsets.Confirmed)]
    public ulong RequiredViewIndex;
}

/// <summary>The reply to a ListVersions.</summary>
[StructLayout(LayoutKind.Explicit, Pack = 1, Size = FrameHeader.Size)]
internal struct ListVersionsReply
{
    [FieldOffset(0)]
    public FrameHeader Header;

    [FieldOffset(HeaderOffsets.Count)]
    public ushort EntryCount;

    [FieldOffset(HeaderOffsets.Segment)]
    public ulong Segment;

    [FieldOffset(HeaderOffsets.Page)]
    public ulong FirstPage;
}
