using System.Numerics;
using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

/// <summary>
/// The lanes that one engine owns. A region's extents are dealt to the lanes in stripes, and each lane has its own
/// userfaultfd (<see cref="LaneDescriptors"/>).
/// </summary>
internal sealed class LaneSet(int count, uint mask)
{
    /// <summary>The most lanes, and so the most engines.</summary>
    internal const int Max = WriteSequence.ClientsMax;

    // Each stripe is a mapping, of which a process has about 65,000. Beyond 64 GiB, a region gets 512 more each time
    // that it doubles.
    private const int StripesPerDoublingShift = 9;

    /// <summary>That of a pager which can never have a second engine.</summary>
    internal static LaneSet Single { get; } = All(1);

    /// <summary>The lanes of all engines.</summary>
    internal int Count { get; } = count;

    /// <summary>A bit for each lane of this engine.</summary>
    internal uint Mask { get; private set; } = mask;

    internal bool OwnsAll { get; private set; } = mask == MaskOfAll(count);

    /// <summary>The lane that never moves to another engine. Its userfaultfd also serves slots and commands.</summary>
    internal int Home { get; } = BitOperations.TrailingZeroCount(mask);

    internal static LaneSet All(int count) => new(count, MaskOfAll(count));

    /// <summary>The lane of a page. Regions start at different lanes, so that small ones spread too.</summary>
    internal static int LaneOf(nint region, long page, int count)
    {
        long extent = Layout.ExtentOfPage(page);
        ulong first = ((ulong)region * 0x9E3779B97F4A7C15) >> 48;
        return (int)((uint)(first + (ulong)(extent >> ShiftOf(extent))) % (uint)count);
    }

    /// <summary>The first page after the stripe of <paramref name="page"/>.</summary>
    internal static long StripeEnd(long page)
    {
        long extent = Layout.ExtentOfPage(page);
        return (((extent >> ShiftOf(extent)) + 1) << ShiftOf(extent)) * Layout.PagesPerExtent;
    }

    internal bool Has(int lane) => (Mask >> lane & 1) != 0;

    /// <summary>Gives up lanes to another engine.</summary>
    internal void Remove(uint lanes)
    {
        Invariant.Check((lanes & ~Mask) == 0 && (lanes >> Home & 1) == 0);
        (Mask, OwnsAll) = (Mask & ~lanes, false);
    }

    private static uint MaskOfAll(int count) => (1u << count) - 1;

    private static int ShiftOf(long extent) => Math.Max(BitOperations.Log2((ulong)extent) - StripesPerDoublingShift, 0);
}
