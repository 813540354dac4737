using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

/// <summary>Ranges that the program asked for (rum_prefetch), fetched a window at a time, the newest first.</summary>
internal sealed class PrefetchRanges(Prefetcher prefetcher, IPageChannel channel, int cachePages)
{
    private readonly (Region Region, long Page, long End)[] _ranges = new (Region, long, long)[64];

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
            while (!range.Region.Closed && range.Page < range.End)
            {
                int passed = range.Region.IsFetchable(range.Page)
                    ? prefetcher.StartRange(range.Region, range.Page, range.End)
                    : 1;
                if (passed == 0 && channel.Outstanding > 0)
                    return;
                if (passed == 0)
                    break;
                range.Page += passed;
            }
        }
    }
}
