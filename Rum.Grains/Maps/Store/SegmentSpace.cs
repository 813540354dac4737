using Rum.Core;
using Rum.SharedMap.Wire;

namespace Rum.Grains.Maps.Store;

/// <summary>Allocates the pages of a segment, and resizes it. One task at a time.</summary>
internal sealed class SegmentSpace(IMapSegment segment, TimeProvider time)
{
    public const int PagesMin = (int)(MapLimits.SizeLimitMin / MapLimits.Partitions / Layout.PageSize);

    /// <summary>64 GiB.</summary>
    public const int PagesMax = 1 << 24;

    // A full cache would otherwise add an entry to the council's log with every write.
    private static readonly TimeSpan RefusalLifetime = TimeSpan.FromSeconds(5);

    private (int Pages, string Reason, long Timestamp) _refused = (int.MaxValue, "", 0);
    private int _peak;

    public FreePages Free { get; } = new(segment.Pages);

    public int Pages => segment.Pages;

    /// <summary>Why the last allocation failed.</summary>
    public Shortage Shortage { get; private set; }

    /// <summary>A partition's share of a map's size limit, in pages.</summary>
    public static int ShareOf(long sizeLimit) =>
        sizeLimit == 0 ? PagesMax : (int)Math.Min(sizeLimit / MapLimits.Partitions / Layout.PageSize, PagesMax);

    /// <summary>
    /// The first page of each piece, if <paramref name="spare"/> pages stay free and the segment need not grow beyond
    /// <paramref name="limit"/> pages. Null: see <see cref="Shortage"/>.
    /// </summary>
    public async ValueTask<int[]?> AllocateAsync(ValueShape shape, int spare, int limit)
    {
        int wanted = shape.Pages + spare;
        if (!await TryReachAsync(Free.Used + wanted, wanted, limit).ConfigureAwait(false))
            return null;
        int[]? pieces = Free.TryTake(shape, Pages);
        if (pieces is null && await TryReachAsync(Free.End + shape.Pages, wanted, limit).ConfigureAwait(false))
            pieces = Free.TryTake(shape, Pages);
        _peak = Math.Max(_peak, Free.Used);
        return pieces;
    }

    /// <summary>Lets the next allocation ask the council again, unless that has refused since a timestamp.</summary>
    public void ForgetRefusalBefore(long timestamp)
    {
        if (_refused.Timestamp < timestamp)
            _refused.Pages = int.MaxValue;
    }

    /// <summary>The most pages that were in use after an allocation since the last call, or are now.</summary>
    public int TakePeak() => Math.Max(Interlocked.Exchange(ref _peak, 0), Free.Used);

    /// <summary>Returns the free pages at the segment's end to the cluster, down to a size. Between batches.</summary>
    public async Task ShrinkAsync(int pages)
    {
        pages = Math.Max(Math.Max(pages, PagesMin), Free.End);
        if (pages >= Pages)
            return;
        await segment.TryResizeAsync(pages).ConfigureAwait(false);
        Free.Resize(Pages);
    }

    private static string Explain(int limit) =>
        limit == PagesMax
            ? $"a partition is limited to {ByteText.Format((long)limit * Layout.PageSize)}. Use more maps"
            : $"its size limit allows {ByteText.Format((long)limit * Layout.PageSize)} for each of its "
                + $"{MapLimits.Partitions} partitions. Raise SizeLimit, or store fewer or smaller values";

    private async ValueTask<bool> TryReachAsync(int needed, int wanted, int limit)
    {
        if (needed > limit)
        {
            Shortage = new(Explain(limit), wanted, limit, IsLimit: true);
            return false;
        }
        if (needed > Pages && time.GetElapsedTime(_refused.Timestamp) > RefusalLifetime)
            _refused.Pages = int.MaxValue;
        for (int step = Math.Min(Pages / 4, Layout.PagesPerExtent); needed > Pages; step /= 8)
        {
            if (needed >= _refused.Pages)
            {
                Shortage = new(_refused.Reason, wanted, Pages, IsLimit: false);
                return false;
            }
            int pages = Math.Clamp(Pages + step, needed, limit);
            if (pages < _refused.Pages && await segment.TryResizeAsync(pages).ConfigureAwait(false) is { } reason)
                _refused = (pages, reason, time.GetTimestamp());
            Free.Resize(Pages);
        }
        return true;
    }
}
