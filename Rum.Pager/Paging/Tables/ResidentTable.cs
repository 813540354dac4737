using Rum.Core;

namespace Rum.Pager.Paging;

/// <summary>
/// The pages that are mapped, each with the hash of what its silo has, in entries from 1 on; and the order in which
/// they go.
/// </summary>
internal sealed class ResidentTable
{
    private const int SegmentShift = 32;

    private readonly RegionTable _regions;
    private readonly Entry[] _entries;
    private readonly RefaultHistory _history;
    private int _unused;

    internal ResidentTable(RegionTable regions, int pages)
    {
        _regions = regions;
        _entries = new Entry[pages + 1];
        _history = new RefaultHistory(pages);
        Order = new EvictionOrder(pages + 1);
    }

    internal int Count { get; private set; }

    /// <summary>The highest entry so far. Later ones are untouched, so a small share costs little memory.</summary>
    internal int EntriesUsed { get; private set; }

    /// <inheritdoc cref="CacheShares.Usage.Demand"/>
    internal long Demand { get; private set; }

    /// <summary>Which goes next. Invariant: it has just those that no pin holds.</summary>
    internal EvictionOrder Order { get; }

    internal ref Entry this[int entry] => ref _entries[entry];

    /// <summary>Null for an unused entry.</summary>
    internal Region? RegionOf(int entry) => _entries[entry].RegionNumber is > 0 and var it ? _regions[it - 1] : null;

    /// <summary>A page is mapped.</summary>
    internal int Add(Region region, long page, ulong hash, Arrival arrival = Arrival.Demanded)
    {
        // Not its address: a run is then the same wherever the kernel puts the region.
        long number = ((long)region.Segment.Segment.Value << SegmentShift) + page;
        ushort history = region[page].History;
        Demand += _history.IsSoon(history) ? CacheShares.RefaultDemand : 1;
        return Insert(region, page, hash, _history.Arrived(number, history, arrival));
    }

    /// <summary>Gives a mapped page an entry.</summary>
    internal int Insert(Region region, long page, ulong hash, int heat)
    {
        int entry = _unused != 0 ? _unused : ++EntriesUsed;
        Invariant.Check(entry < _entries.Length);
        _unused = _entries[entry].Next;
        _entries[entry] = new Entry
        {
            RegionNumber = region.Index + 1,
            Page = page,
            Hash = hash,
        };
        Count++;
        if (region[page].Pins == 0)
            Order.Add(entry, heat);
        return entry;
    }

    /// <summary>A page is evicted. Returns its word, which remembers that.</summary>
    internal PageWord Evict(PageWord word)
    {
        ushort history = _history.Evicted(Order.Evict(word.Index));
        Remove(word.Index);
        return word.WithHistory(history);
    }

    /// <summary>A page is mapped no more.</summary>
    internal void Remove(int entry)
    {
        Order.Remove(entry);
        _entries[entry] = new Entry { Next = _unused };
        _unused = entry;
        Count--;
    }

    /// <summary>
    /// A page that is to go, and beside it those that may go early: one call takes them all, and what lies side by side
    /// is used together. Returns how many, at most <paramref name="most"/>.
    /// </summary>
    internal int RunAround(int entry, int most, out long first)
    {
        (Region region, long page) = (RegionOf(entry)!, _entries[entry].Page);
        long extent = Layout.ExtentOfPage(page) * Layout.PagesPerExtent,
            end = page + 1;
        long last = Math.Min(extent + Layout.PagesPerExtent, region.Pages);
        first = page;
        while (end < last && end - first < most && MayGoWith(entry, region, end))
            end++;
        while (first > extent && end - first < most && MayGoWith(entry, region, first - 1))
            first--;
        return (int)(end - first);
    }

    /// <summary>Whether a page that is absent was evicted within half a cache of evictions.</summary>
    internal bool LeftLately(PageWord word) => _history.IsSoon(word.History);

    private bool MayGoWith(int entry, Region region, long page) =>
        region.IsEvictable(page) && Order.MayGoWith(entry, region[page].Index);

    /// <summary>The silo has what the page was when it was written: it may go without another write.</summary>
    internal void Written(int entry, ulong hash)
    {
        _entries[entry].Hash = hash;
        Order.Written(entry);
    }

    internal struct Entry
    {
        internal long Page;
        internal ulong Hash;

        /// <summary>
        /// One more than the region's index. With a reference, each garbage collection would read the whole table.
        /// </summary>
        internal int RegionNumber;

        /// <summary>The next unused one.</summary>
        internal int Next;
    }
}
