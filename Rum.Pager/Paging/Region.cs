using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

/// <summary>
/// One mapped segment: its address range and the words of its pages, in tables that reach only as far as its pages ever
/// did. Every change of a word goes through <see cref="Set"/>, which keeps the counts per chunk that let sweeps skip
/// what was never used.
/// </summary>
internal sealed unsafe partial class Region
{
    internal const int ChunkShift = 9;
    internal const int ChunkPages = 1 << ChunkShift;

    // holds of the last page ... of the first | live | far | word of the first page ... of the last: what is used is
    // one piece in the middle.
    private readonly byte* _table;
    private readonly long _tableBytes;
    private readonly ulong* _words;
    private readonly ushort* _live;
    private readonly ushort* _far;
    private readonly IPageMapper _mapper;

    internal Region(IPageMapper mapper, int index, nint address, in RegionOptions options)
    {
        _mapper = mapper;
        Index = index;
        Address = address;
        Segment = options.Segment;
        ReadOnly = options.ReadOnly;
        Fresh = options.Fresh;
        Reserved = Layout.PagesFor(options.ReservedBytes) << Layout.PageShift;
        Copies = ReadOnly || !mapper.Moves;
        long chunks = (Reserved >> Layout.PageShift >> ChunkShift) + 1;
        long holdBytes = (chunks << ChunkShift) * sizeof(int),
            countBytes = chunks * sizeof(ulong);
        _tableBytes = holdBytes + countBytes + (chunks << ChunkShift) * sizeof(ulong);
        _table = (byte*)mapper.OpenTable(_tableBytes);
        _holds = (int*)(_table + holdBytes) - 1;
        _live = (ushort*)(_table + holdBytes);
        _far = _live + chunks;
        _words = (ulong*)(_table + holdBytes + countBytes);
        Pages = Layout.PagesFor(options.Bytes);
    }

    internal int Index { get; }

    internal nint Address { get; }

    internal long Reserved { get; }

    /// <summary>Accessible pages.</summary>
    internal long Pages { get; set; }

    internal SegmentHandle Segment { get; }

    internal bool ReadOnly { get; }

    internal bool Fresh { get; }

    /// <summary>How often a replica had no capacity for a page, which the others may have stored.</summary>
    internal long RefusedWrites { get; set; }

    /// <summary>Pages come by copy and go by drop, not by move: MOVE works only between writable mappings.</summary>
    internal bool Copies { get; }

    /// <summary>Unmapped already; only requests that were outstanding keep it.</summary>
    internal bool Closed { get; set; }

    /// <summary>A fault in it was given up: some pages may be marked so that touching them is SIGBUS.</summary>
    internal bool Poisoned { get; set; }

    /// <summary>
    /// The silos refused a write as Gone: they store nothing of the segment any more, whatever was acknowledged before.
    /// Nobody frees what a live session writes, so the session is over there.
    /// </summary>
    internal bool Gone { get; set; }

    /// <summary>Fetches and write-backs that name this region.</summary>
    internal int Busy { get; set; }

    internal PageWord this[long page] => new(_words[page]);

    internal nint AddressOf(long page) => Address + (nint)(page << Layout.PageShift);

    /// <summary>Whether a silo may hold something for the page.</summary>
    internal bool IsRemote(PageWord word) => word.Seen ? word.Remote : !Fresh;

    /// <summary>Whether a page is at a silo only.</summary>
    internal bool IsFetchable(long page) => this[page] is { State: PageState.Absent } word && IsRemote(word);

    /// <summary>Whether a page is mapped, and neither a pin nor a write keeps it so.</summary>
    internal bool IsDroppable(long page) => this[page] is { State: PageState.Present, Writing: false, Pins: 0 };

    /// <summary>Whether it can be dropped, and no thread holds it just now.</summary>
    internal bool IsEvictable(long page) => IsDroppable(page) && !IsHeld(page);

    internal void Set(long page, PageWord word)
    {
        PageWord old = new(_words[page]);
        _words[page] = word.Bits;
        long chunk = page >> ChunkShift;
        bool lived = old.State != PageState.Absent,
            lives = word.State != PageState.Absent;
        if (lived != lives)
            _live[chunk] += (ushort)(lives ? 1 : -1);
        if (old.Remote != word.Remote)
            _far[chunk] += (ushort)(word.Remote ? 1 : -1);
    }

    /// <summary>
    /// The first page from <paramref name="page"/> on, below <paramref name="end"/>, that may be here (in any state but
    /// Absent).
    /// </summary>
    internal long NextLive(long page, long end) => Next(page, end, false);

    /// <summary>The first page that may be here or at a silo.</summary>
    internal long NextUsed(long page, long end) => Next(page, end, true);

    /// <summary>
    /// Makes the tables as long as so many pages need; before there are so many. False: there is no memory for that.
    /// </summary>
    internal bool Cover(long pages)
    {
        // Whole chunks: sweeps read on to the end of one.
        long words = pages + ChunkPages - 1 & -ChunkPages;
        byte* first = (byte*)(_holds + 1 - pages);
        return _table != null && _mapper.UseTable(first, (byte*)(_words + words) - first);
    }

    internal void CloseTables()
    {
        if (_table != null)
            _mapper.CloseTable(_table, _tableBytes);
    }

    private long Next(long page, long end, bool far)
    {
        while (page < end)
        {
            long chunk = page >> ChunkShift;
            if (_live[chunk] != 0 || far && (!Fresh || _far[chunk] != 0))
                return page;
            page = (chunk + 1) << ChunkShift;
        }

        return end;
    }
}
