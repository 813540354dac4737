using System.Numerics;
using Rum.Core.Cache;

namespace Rum.Pager.Paging;

/// <summary>Some pages of the block that begins at <paramref name="First"/>, with a bit for each.</summary>
internal readonly record struct PageSet(long First, ulong Bits)
{
    internal int Count => BitOperations.PopCount(Bits);

    internal static PageSet Of(long page) => new(page & -PageBlock.Pages, 1UL << (int)page);

    /// <summary>The pages of a use, as far as they are in its block.</summary>
    internal static PageSet Of(PageUse use) =>
        From(Math.Max(use.Page - use.Before, use.Page & -PageBlock.Pages), use.Page + use.After + 1);

    /// <summary>The part of a range that is in the block of its first page.</summary>
    internal static PageSet From(long page, long end) =>
        new(
            page & -PageBlock.Pages,
            Run((int)(page % PageBlock.Pages), (int)(Math.Min(end, PageBlock.EndOf(page)) - page))
        );

    /// <summary>The bits of at least one adjacent pages.</summary>
    internal static ulong Run(int offset, int count) => ulong.MaxValue >> (PageBlock.Pages - count) << offset;

    public Enumerator GetEnumerator() => new(First, Bits);

    internal struct Enumerator(long first, ulong left)
    {
        public long Current { get; private set; }

        public bool MoveNext()
        {
            if (left == 0)
                return false;
            Current = first + BitOperations.TrailingZeroCount(left);
            left &= left - 1;
            return true;
        }
    }
}
