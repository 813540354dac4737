using Rum.Core;

namespace Rum.Collections;

/// <summary>
/// A dictionary's segment as pages. A process may have several handles of one mapping, and any of them will do.
/// </summary>
internal sealed class SegmentPages(RumSegment segment)
{
    internal const int PageBytes = Layout.PageSize;

    /// <summary>What a page starts with. It is written first, so that another process notices a reused page.</summary>
    internal const int StampBytes = sizeof(ulong);

    private const int GrowthPagesMin = 64,
        GrowthPart = 8;

    private readonly List<RumSegment> _handles = [segment];
    private volatile RumSegment _segment = segment;

    /// <summary>A writable one if there is any.</summary>
    internal RumSegment Segment => _segment;

    internal int Count => (int)(_segment.Length / PageBytes);

    internal static long OffsetOf(int page) => (long)page * PageBytes;

    internal void Attach(RumSegment handle)
    {
        if (!_handles.Contains(handle))
            _handles.Add(handle);
        if (_segment.Access == RumAccess.Read)
            _segment = handle;
    }

    /// <summary>False: it was the last.</summary>
    internal bool Detach(RumSegment handle)
    {
        _handles.Remove(handle);
        _segment = _handles.Find(static it => it.Access == RumAccess.Write) ?? _handles.FirstOrDefault(handle);
        return _handles.Count > 0;
    }

    /// <summary>
    /// False: the page is absent and the caller does not wait; <paramref name="fetch"/> then names it.
    /// </summary>
    internal bool Read(int page, int at, Span<byte> to, ref Fetch fetch)
    {
        if (fetch.Waits)
            _segment.Read(OffsetOf(page) + at, to);
        else if (!_segment.TryRead(OffsetOf(page) + at, to))
            fetch.Absent = page;
        return fetch.Absent == 0;
    }

    internal void Read(int page, Span<byte> to) => _segment.Read(OffsetOf(page), to);

    internal void Write(int page, int at, ReadOnlySpan<byte> from) => _segment.Write(OffsetOf(page) + at, from);

    internal void Stamp(int page, ulong stamp) => _segment.Write(OffsetOf(page), stamp);

    /// <summary>For a reader whose writer has grown the segment to at least so many bytes.</summary>
    internal void Reopen(long bytes)
    {
        _segment.Reopen([.. _handles.Where(it => it != _segment)]);
        if (bytes > _segment.Length)
            throw RumErrors.Create(
                RumError.SegmentBusy,
                $"The dictionary in {_segment.Title} has grown, and this process also has it open as a plain segment. "
                    + "Dispose that handle."
            );
    }

    /// <summary>Grows the segment to at least so many pages. Calls of other threads fail meanwhile.</summary>
    internal void Ensure(long pages)
    {
        if (pages <= Count)
            return;
        long wanted = Math.Max(pages, Count + Math.Max(Count / GrowthPart, GrowthPagesMin));
        _segment.ResizeAsync(wanted * PageBytes).AsTask().GetAwaiter().GetResult();
    }
}

/// <summary>Whether a lookup waits for absent pages, and otherwise the page that stopped it.</summary>
internal struct Fetch(bool waits)
{
    internal readonly bool Waits => waits;

    /// <summary>0: none.</summary>
    internal int Absent { get; set; }
}
