namespace Rum.Grains.Maps.Store;

/// <summary>Sums over the entries of a table. Durable entries are those that are never evicted.</summary>
internal sealed class TableTotals
{
    private readonly int[] _durableByPages = new int[ValueShape.PiecesMax + 1];

    public long Entries { get; private set; }

    public long EvictableBytes { get; private set; }

    public long DurableBytes { get; private set; }

    /// <summary>
    /// The pages that stay free so that durable values can be overwritten when memory is full. A crash must leave the
    /// old value or the new one, so both are stored for a moment.
    /// </summary>
    public int OverwritePages => Math.Max(0, _durableByPages.AsSpan().LastIndexOfAnyExcept(0));

    /// <summary>What a value needs of <see cref="OverwritePages"/>. For large ones that would cost too much.</summary>
    public static int OverwritePagesOf(ValueShape shape, bool isEvictable) =>
        isEvictable || shape.Pages > ValueShape.PiecesMax ? 0 : shape.Pages;

    /// <summary>Adds an entry with the sign 1, and removes it with -1.</summary>
    public void Count(Entry entry, int sign)
    {
        Entries += sign;
        _durableByPages[OverwritePagesOf(entry.Shape, entry.IsEvictable)] += sign;
        if (entry.IsEvictable)
            EvictableBytes += sign * entry.Footprint;
        else
            DurableBytes += sign * entry.Footprint;
    }
}
