using Rum.Pager.Files;

namespace Rum.Unit.Files;

public sealed class RunSpaceTests
{
    [Fact]
    public void Runs_are_aligned_never_overlap_and_come_back_whole()
    {
        for (int seed = 1; seed <= 50; seed++)
        {
            var random = new Random(seed);
            var space = new RunSpace(10);
            var taken = new List<(uint First, int Order)>();
            bool[] used = new bool[1 << 10];
            for (int i = 0; i < 2_000; i++)
            {
                if (taken.Count > 0 && random.Next(2) == 0)
                {
                    int which = random.Next(taken.Count);
                    Mark(taken[which], false);
                    space.Give(taken[which].First, taken[which].Order);
                    taken.RemoveAt(which);
                    continue;
                }

                int order = random.Next(8);
                if (!space.TryTake(order, out uint first))
                {
                    Assert.False(
                        Enumerable
                            .Range(0, 1 << (10 - order))
                            .Any(block => !used.AsSpan(block << order, 1 << order).Contains(true)),
                        $"seed {seed}: a run of 2^{order} is free and not found"
                    );
                    continue;
                }

                Assert.Equal(0u, first & ((1u << order) - 1));
                Mark((first, order), true);
                taken.Add((first, order));
            }

            Assert.Equal(used.Count(static one => !one), space.Free);
            foreach ((uint first, int order) in taken)
                space.Give(first, order);
            Assert.True(space.TryTake(10, out _));

            void Mark((uint First, int Order) run, bool to)
            {
                Span<bool> units = used.AsSpan((int)run.First, 1 << run.Order);
                Assert.False(units.Contains(to), $"seed {seed}: a unit has two owners");
                units.Fill(to);
            }
        }
    }

    [Fact]
    public void What_an_entry_names_can_be_taken_once()
    {
        var space = new RunSpace(10);
        Assert.True(space.TryTakeAt(64, 6));
        Assert.False(space.TryTakeAt(64, 0));
        Assert.False(space.TryTakeAt(0, 7));
        Assert.False(space.TryTakeAt(3, 1));
        Assert.False(space.TryTakeAt(1 << 10, 0));
        Assert.True(space.TryTakeAt(128, 7));
        Assert.Equal((1 << 10) - 64 - 128, space.Free);
    }
}
