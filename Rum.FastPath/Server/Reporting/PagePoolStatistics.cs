namespace Rum.FastPath.Server;

/// <summary>What a <see cref="PagePool"/> holds.</summary>
/// <param name="PagesStored">Pages with an image.</param>
/// <param name="SparsePagesStored">Those of them in sparse segments, which nobody charged.</param>
/// <param name="FramesFree">Slots not in use, the reserve included.</param>
/// <param name="FramesTotal">Slots in all, the reserve included.</param>
/// <param name="ResidentBytes">Bytes of pages and page tables that the kernel may have backed.</param>
/// <param name="TableBytes">Bytes that the extents' page tables take.</param>
/// <param name="Segments">Live segments.</param>
/// <param name="Extents">Extents with a record.</param>
/// <param name="HugePages">Whether the arena may use huge pages.</param>
internal readonly record struct PagePoolStatistics(
    long PagesStored,
    long SparsePagesStored,
    long FramesFree,
    long FramesTotal,
    long ResidentBytes,
    long TableBytes,
    int Segments,
    int Extents,
    bool HugePages
)
{
    /// <summary>Bytes that the records of segments and extents take.</summary>
    public long RecordBytes { get; init; }

    /// <summary>Bytes that all of it takes.</summary>
    public long UsedBytes => (PagesStored << Core.Layout.PageShift) + TableBytes + RecordBytes;
}
