using Rum.Pager.Files;

namespace Rum.Unit.Files;

public sealed class RunSpaceTests
{
    [Fact]
    public void Large_runs_begin_at_pages_and_runs_never_overlap_and_come_back_whole()
    {
        for (int seed = 1; seed <= 50; seed++)
        {
            var random = new Random(seed);
            var space = new RunSpace(12);
            var taken = new List<(long First, int Order)>();
            bool[] used = new bool[1 << 12];
            for (int i = 0; i < 500; i++)
            {
                if (taken.Count > 0 && random.Next(2) == 0)
                {
                    int which = random.Next(taken.Count);
                    Mark(taken[which], false);
                    space.Give(taken[which].First, taken[which].Order);
                    taken.RemoveAt(which);
                    continue;
                }

                int order = random.Next(11),
                    step = order < DirectoryFormat.UnitOrder ? 1 : 1 << DirectoryFormat.UnitOrder;
                if (!space.TryTake(order, out long first))
                {
                    Assert.False(
                        Enumerable
                            .Sequence(0, used.Length - (1 << order), step)
                            .Any(at => !used.AsSpan(at, 1 << order).Contains(true)),
                        $"seed {seed}: a run of 2^{order} is free and not found"
                    );
                    continue;
                }

                Assert.Equal(0, first % step);
                Mark((first, order), true);
                taken.Add((first, order));
            }

            Assert.Equal(used.Count(static one => one), space.Taken);
            foreach ((long first, int order) in taken)
                space.Give(first, order);
            Assert.True(space.TryTake(12, out _));

            void Mark((long First, int Order) run, bool to)
            {
                Span<bool> pages = used.AsSpan((int)run.First, 1 << run.Order);
                Assert.False(pages.Contains(to), $"seed {seed}: a page has two owners");
                pages.Fill(to);
            }
        }
    }

    [Fact]
    public void What_an_entry_names_can_be_taken_once()
    {
        var space = new RunSpace(12);
        Assert.True(space.TryTakeAt(64, 6));
        Assert.False(space.TryTakeAt(64, 0));
        Assert.False(space.TryTakeAt(0, 7));
        Assert.False(space.TryTakeAt(63, 1));
        Assert.False(space.TryTakeAt(1 << 12, 0));
        Assert.True(space.TryTakeAt(128, 7));
        Assert.Equal(64 + 128, space.Taken);
    }
}
