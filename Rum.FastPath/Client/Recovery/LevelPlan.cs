using Rum.Core;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Client;

/// <summary>
/// What replicas say that they have above the confirmed mark, put together: for each page the newest. Pages with an
/// image are to be read where that is and written
/// to all; runs of zeros are to be trimmed at all. A writer whose mark stood still, because one page of it waited for a
/// silo, may have left any number of pages above it: then this is a part of them, the extents from <see cref="First"/>
/// on up to <see cref="End"/>, and the rest follows when these are level.
/// </summary>
internal sealed class LevelPlan
{
    /// <summary>What it takes of memory at most is 56 bytes for each of these.</summary>
    public const int EntriesMax = 1 << 17;

    private struct Entry
    {
        public long Page;
        public PageVersion Newest;
        public PageVersion Readable;
        public ulong From; // who has the readable one
        public int Count; // above 1 only of zeros
        public bool Zero;
    }

    /// <summary>Pages to be made equal: one with an image, or a run of zeros within one extent.</summary>
    /// <param name="Page">The first page.</param>
    /// <param name="Count">How many.</param>
    /// <param name="Zero">They become zeros.</param>
    /// <param name="From">The silo in sync with the newest image; 0: any.</param>
    internal readonly record struct Piece(long Page, int Count, bool Zero, ulong From);

    private readonly int _entriesMax;
    private List<Entry> _entries = [];
    private Entry[]? _extent;

    /// <summary>A plan for the extents from one on. An extent's pages and as many again have to fit.</summary>
    public LevelPlan(uint first = 0, int entriesMax = EntriesMax)
    {
        Invariant.Check(entriesMax >= 2 * Layout.PagesPerExtent);
        (First, _entriesMax) = (first, entriesMax);
    }

    /// <summary>The first extent of this part.</summary>
    public uint First { get; }

    /// <summary>The first extent that is left for the next part; 0: none is.</summary>
    public uint End { get; private set; }

    /// <summary>After <see cref="Close"/>.</summary>
    public List<Piece> Pieces { get; } = [];

    /// <summary>
    /// What a silo has; <paramref name="from"/> 0 where it can't be read, for it is learning. What isn't within the
    /// segment or this part is left out.
    /// </summary>
    public void Add(in UnlevelPages entry, long pages, ulong from)
    {
        if (
            entry.Page >= (ulong)pages
            || entry.Count == 0
            || entry.Count > Layout.PagesPerExtent - (entry.Page % Layout.PagesPerExtent)
        )
            return;
        if (entry.Count > 1 && entry.Zero == 0)
            return;
        if (_entries.Count == _entriesMax)
            Shorten();
        uint extent = ExtentOf((long)entry.Page);
        if (extent < First || (End != 0 && extent >= End))
            return;
        _entries.Add(
            new Entry
            {
                Page = (long)entry.Page,
                Count = (int)Math.Min(entry.Count, pages - (long)entry.Page),
                Newest = entry.Version,
                Zero = entry.Zero != 0,
                Readable = from != 0 ? entry.Version : default,
                From = from,
            }
        );
    }

    /// <summary>All is said: <see cref="Pieces"/> is what to do, in the order of the pages.</summary>
    public void Close()
    {
        Fold();
        foreach (Entry entry in _entries)
        {
            if (!entry.Zero)
                Pieces.Add(new Piece(entry.Page, 1, false, entry.From));
            else if (
                Pieces.Count > 0
                && Pieces[^1] is { Zero: true } last
                && last.Page + last.Count == entry.Page
                && ExtentOf(last.Page) == ExtentOf(entry.Page)
            )
                Pieces[^1] = last with { Count = last.Count + entry.Count };
            else
                Pieces.Add(new Piece(entry.Page, entry.Count, true, 0));
        }
        (_entries, _extent) = ([], null);
    }

    private static uint ExtentOf(long page) => (uint)(page / Layout.PagesPerExtent);

    /// <summary>
    /// Makes room: what several replicas said becomes one, and where that isn't enough the extents of the upper half
    /// are left for later.
    /// </summary>
    private void Shorten()
    {
        Fold();
        if (_entries.Count <= _entriesMax / 2)
            return;
        // An extent has no more entries than that, so this one isn't the first: something stays.
        uint end = End = ExtentOf(_entries[_entriesMax / 2].Page);
        int left = _entries.FindIndex(entry => ExtentOf(entry.Page) == end);
        Invariant.Check(left > 0);
        _entries.RemoveRange(left, _entries.Count - left);
    }

    /// <summary>
    /// For each page the newest that was said, in the order of the pages; zeros of one version in runs.
    /// </summary>
    private void Fold()
    {
        _entries.Sort(static (a, b) => a.Page.CompareTo(b.Page));
        _extent ??= new Entry[Layout.PagesPerExtent];
        var folded = new List<Entry>(Math.Min(_entries.Count, _entriesMax));
        for (int i = 0; i < _entries.Count; )
        {
            uint extent = ExtentOf(_entries[i].Page);
            long start = (long)extent * Layout.PagesPerExtent;
            int first = (int)(_entries[i].Page - start),
                end = 0;
            for (; i < _entries.Count && ExtentOf(_entries[i].Page) == extent; i++)
            {
                Entry said = _entries[i];
                int from = (int)(said.Page - start);
                end = Math.Max(end, from + said.Count);
                foreach (ref Entry page in _extent.AsSpan(from, said.Count))
                    Take(ref page, said);
            }
            Emit(folded, start, first, end);
            Array.Clear(_extent, first, end - first);
        }
        _entries = folded;
    }

    private static void Take(ref Entry page, in Entry said)
    {
        page.Count = 1;
        if (page.Newest < said.Newest)
            (page.Newest, page.Zero) = (said.Newest, said.Zero);
        if (page.Readable < said.Readable)
            (page.Readable, page.From) = (said.Readable, said.From);
    }

    private void Emit(List<Entry> folded, long start, int first, int end)
    {
        for (int page = first; page < end; )
        {
            Entry entry = _extent![page];
            int run = page++;
            if (entry.Count == 0)
                continue;
            while (
                entry.Zero
                && page < end
                && _extent[page] is { Zero: true } next
                && next.Newest == entry.Newest
                && next.Readable == entry.Readable
                && next.From == entry.From
            )
                page++;
            folded.Add(entry with { Page = start + run, Count = page - run });
        }
    }
}
