using System.Numerics;

namespace Rum.Pager.Paging;

/// <summary>Picks a page of a block at random, so that no pattern of access always meets or misses it.</summary>
internal sealed class PagePicker
{
    private uint _random = 1;

    /// <summary>The offset of one of the pages in a mask that is not empty.</summary>
    internal int Pick(ulong pages)
    {
        _random = _random * 1664525 + 1013904223;
        for (long skipped = (_random >> 8) % BitOperations.PopCount(pages); skipped > 0; skipped--)
            pages &= pages - 1;
        return BitOperations.TrailingZeroCount(pages);
    }
}
