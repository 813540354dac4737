using Rum.Pager.Paging;

namespace Rum.Unit.Tests.Pager;

public sealed unsafe class NeighborUseTests
{
    private const long First = 640;

    [Theory]
    [InlineData(0.95, false, 1)]
    [InlineData(0.4, false, -1)]
    [InlineData(0.95, true, -1)]
    public void Eagerness_follows_the_share_of_neighbors_that_are_used(double share, bool loops, int eagerness)
    {
        var use = new NeighborUse();
        var random = new Random(1);
        var block = new PageBlock { First = First };
        PageSet all = PageSet.From(First + 8, First + 24);
        int withheld = 0;
        for (int fetch = 0; fetch < 6000; fetch++)
        {
            long page = First + 8 + random.Next(16);
            PageSet left = all with { Bits = all.Bits & ~use.Sample(&block, all, page).Bits };
            Assert.InRange(left.Count, 0, 1);
            foreach (long other in left)
            {
                withheld++;
                Assert.False(use.Faulted(&block, page, loops));
                // The next fetch must leave it out too.
                Assert.Equal(all.Bits & ~left.Bits, use.Sample(&block, all, page).Bits);
                if (random.NextDouble() < share)
                    Assert.True(use.Faulted(&block, other, loops));
            }
            use.Evicted(&block);
        }
        Assert.InRange(withheld, 1, 6000 / 10);
        Assert.Equal(eagerness, use.Eagerness);
    }

    [Fact]
    public void Without_samples_eagerness_becomes_neutral()
    {
        var use = new NeighborUse();
        for (int tick = 0; tick < 100 * EvictionRegret.TicksPerCache; tick++)
            use.Tick();
        Assert.InRange(use.Eagerness, -0.01, 0.01);
    }
}
