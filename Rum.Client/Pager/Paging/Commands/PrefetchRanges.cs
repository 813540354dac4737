using System.Numerics;

namespace Rum.Pager.Paging;

/// <summary>Ranges that the program asked for (rum_prefetch), fetched a block at a time, the newest first.</summary>
internal sealed class PrefetchRanges(PagerCore core, int cachePages)
{
    private readonly (Region Region, long Page, long End)[] _ranges = new (Region, long, long)[256];

    internal int Count { get; private set; }

    /// <summary>Only a hint: dropped where there are too many, and cut to half of the cache.</summary>
    internal void Add(Region region, long page, long end)
    {
        if (Count == _ranges.Length)
            return;
        _ranges[Count++] = (region, page, Math.Min(end, page + cachePages / 2));
        Advance();
    }

    internal void Advance()
    {
        for (; Count > 0; _ranges[--Count] = default)
        {
            ref (Region Region, long Page, long End) range = ref _ranges[Count - 1];
            for (; !range.Region.Closed && range.Page < range.End; range.Page = PageBlock.EndOf(range.Page))
            {
                PageSet left = core.Faults.Announce(range.Region.Space, PageSet.From(range.Page, range.End));
                if (left.Bits == 0)
                    continue;
                // A page whose fetch fails becomes remote again, and must not be requested over and over.
                range.Page = left.First + BitOperations.TrailingZeroCount(left.Bits);
                if (core.Channel!.Outstanding > 0 || core.Reader.Count > 0 || core.Evictor.ExpectsRoom)
                    return;
                break;
            }
        }
    }
}
