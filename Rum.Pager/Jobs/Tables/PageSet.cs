using System.Numerics;

namespace Rum.Pager.Jobs;

/// <summary>Some pages of the block that begins at <paramref name="First"/>, with a bit for each.</summary>
internal readonly record struct PageSet(long First, ulong Bits)
{
    internal int Count => BitOperations.PopCount(Bits);

    internal static PageSet Of(long page) => new(page & -PageBlock.Pages, 1UL << (int)page);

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
