using Rum.Core;
using Rum.Pager.Heap;

namespace Rum.Unit.Tests.Heap;

/// <summary>What rounding costs.</summary>
public sealed class SizeClassTests
{
    [Fact]
    public void Each_size_has_the_smallest_class_that_holds_it_and_loses_an_eighth_at_most()
    {
        for (int size = 17; size <= SizeClasses.MaxSmall; size++)
        {
            int sizeClass = SizeClasses.Of((nuint)size);
            Assert.InRange(size, SizeClasses.SizeOf(sizeClass - 1) + 1, SizeClasses.SizeOf(sizeClass));
            Assert.InRange(SizeClasses.SizeOf(sizeClass) - size, 0, Math.Max(size / 8, 15));
        }

        Assert.Equal(SizeClasses.Count - 1, SizeClasses.Of(SizeClasses.MaxSmall));
    }

    [Fact]
    public void A_page_with_a_header_takes_little_more_of_its_slab_than_it_has()
    {
        // SQLite's.
        const int Size = 4368;
        int sizeClass = SizeClasses.Of(Size);
        int taken = SizeClasses.SlabPages(sizeClass) * Layout.PageSize / SizeClasses.SlabObjects(sizeClass);
        Assert.InRange(taken, Size, 1.03 * Size);
    }
}
