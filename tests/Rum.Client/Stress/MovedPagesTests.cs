using Rum.Core;
using Rum.Pager.Paging;

namespace Rum.Stress.Tests;

/// <summary>What the kernel says of pages that it moves isn't always true.</summary>
public sealed unsafe class MovedPagesTests
{
    private const int Page = Layout.PageSize,
        Count = 8,
        Slots = 64;

    /// <summary>Taken for still there, they would read as zeros from then on.</summary>
    [Theory]
    [InlineData(Count)]
    [InlineData(3)]
    public void Pages_count_as_moved_where_the_kernel_moved_them_and_says_that_it_did_not(int moved)
    {
        Needs.PageMoves();
        Assert.True(EngineContext.Open(new(), out EngineContext? context, out string why) == RumError.None, why);
        using (context)
        {
            Assert.True(context!.Moves);
            using LinuxPageMapper mapper = new(context, 0, Slots);
            Assert.Equal(RumError.None, mapper.OpenRegion(Slots * Page, Slots * Page, false, out nint region));
            mapper.BackSlots(0, Count);
            for (int i = 0; i < Count; i++)
                *(int*)(mapper.Slots + i * Page) = i + 1;

            Assert.Equal(moved * Page, context.Descriptors[0].MovePages(region, (nint)mapper.Slots, moved * Page));
            Assert.Equal((MapOutcome.Done, Count), (mapper.MoveIn(region, 0, Count, out int done), done));
            Assert.Equal(
                Enumerable.Range(1, Count),
                Enumerable.Range(0, Count).Select(i => *(int*)(region + i * Page))
            );

            Assert.Equal(moved * Page, context.Descriptors[0].MovePages((nint)mapper.Slots, region, moved * Page));
            Assert.Equal((MapOutcome.Done, Count), (mapper.MoveOut(0, region, Count, out done), done));
            Assert.Equal(
                Enumerable.Range(1, Count),
                Enumerable.Range(0, Count).Select(i => *(int*)(mapper.Slots + i * Page))
            );
            mapper.CloseRegion(region, Slots * Page);
        }
    }

    [Fact]
    public void A_page_that_stands_where_another_one_should_go_stays()
    {
        Needs.PageMoves();
        Assert.True(EngineContext.Open(new(), out EngineContext? context, out string why) == RumError.None, why);
        using (context)
        {
            Assert.True(context!.Moves);
            using LinuxPageMapper mapper = new(context, 0, Slots);
            Assert.Equal(RumError.None, mapper.OpenRegion(Slots * Page, Slots * Page, false, out nint region));
            mapper.BackSlots(0, 3);
            Assert.Equal((MapOutcome.Done, 1), (mapper.Zero(region + Page, 1, out int done), done));
            *(int*)(region + Page) = 7;
            Assert.Equal((MapOutcome.Exists, 1), (mapper.MoveIn(region, 0, 3, out done), done));
            Assert.Equal(7, *(int*)(region + Page));
            mapper.CloseRegion(region, Slots * Page);
        }
    }
}
