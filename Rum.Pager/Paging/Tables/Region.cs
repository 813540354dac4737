using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

/// <summary>
/// One mapped segment, as one engine sees it: its address range and the words of the pages in the engine's lanes. Every
/// change of a word goes through <see cref="Set"/>, which keeps the counts per chunk that let sweeps skip what was
/// never used.
/// </summary>
internal sealed unsafe class Region
{
    private readonly ulong* _words;
    private readonly ushort* _live;
    private readonly ushort* _far;
    private readonly LaneSet _lanes;

    internal Region(IPageMapper mapper, int index, nint address, in RegionOptions options, LaneSet lanes)
    {
        (Index, Address, _lanes) = (index, address, lanes);
        (Segment, ReadOnly, Fresh) = (options.Segment, options.ReadOnly, options.Fresh);
        Reserved = Layout.PagesFor(options.ReservedBytes) << Layout.PageShift;
        Copies = ReadOnly || !mapper.Moves;
        Pages = Layout.PagesFor(options.Bytes);
        Shared = new SharedRegion(mapper, address, Reserved, lanes.Count);
        _words = Shared.Words;
        _live = Shared.Live;
        _far = Shared.Far;
    }

    /// <summary>The same region for another engine.</summary>
    internal Region(Region other, int index, LaneSet lanes)
    {
        (Index, Address, _lanes) = (index, other.Address, lanes);
        (Segment, ReadOnly, Fresh, Reserved) = (other.Segment, other.ReadOnly, other.Fresh, other.Reserved);
        (Copies, Pages, Poisoned, Gone, Shared) = (other.Copies, other.Pages, other.Poisoned, other.Gone, other.Shared);
        _words = Shared.Words;
        _live = Shared.Live;
        _far = Shared.Far;
    }

    internal SharedRegion Shared { get; }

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

    /// <summary>Whether other engines serve parts of it.</summary>
    internal bool IsDivided => !_lanes.OwnsAll;

    /// <summary>Whether a page is in this engine's lanes.</summary>
    internal bool Owns(long page) => _lanes.OwnsAll || _lanes.Has(Shared.LaneOf(page));

    /// <summary>Whether a page is this engine's, and at a silo only.</summary>
    internal bool IsFetchable(long page) =>
        Owns(page) && this[page] is { State: PageState.Absent } word && IsRemote(word);

    /// <summary>Whether a page is this engine's and mapped, and neither a pin nor a write keeps it so.</summary>
    internal bool IsDroppable(long page) =>
        Owns(page) && this[page] is { State: PageState.Present, Writing: false, Pins: 0 };

    /// <summary>Whether it can be dropped, and no thread holds it just now.</summary>
    internal bool IsEvictable(long page) => IsDroppable(page) && !Shared.IsHeld(page);

    internal void Set(long page, PageWord word)
    {
        PageWord old = new(_words[page]);
        _words[page] = word.Bits;
        long chunk = page >> SharedRegion.ChunkShift;
        bool lived = old.State != PageState.Absent,
            lives = word.State != PageState.Absent;
        if (lived != lives)
            _live[chunk] += (ushort)(lives ? 1 : -1);
        if (old.Remote != word.Remote)
            _far[chunk] += (ushort)(word.Remote ? 1 : -1);
    }

    /// <summary>
    /// This engine's first page from <paramref name="page"/> on, below <paramref name="end"/>, that may be here (in any
    /// state but Absent).
    /// </summary>
    internal long NextLive(long page, long end) => Next(page, end, false);

    /// <summary>The first page that may be here or at a silo.</summary>
    internal long NextUsed(long page, long end) => Next(page, end, true);

    private long Next(long page, long end, bool far)
    {
        while (page < end)
        {
            if (!Owns(page))
            {
                page = LaneSet.StripeEnd(page);
                continue;
            }

            long chunk = page >> SharedRegion.ChunkShift;
            if (_live[chunk] != 0 || far && (!Fresh || _far[chunk] != 0))
                return page;
            page = (chunk + 1) << SharedRegion.ChunkShift;
        }

        return end;
    }
}
