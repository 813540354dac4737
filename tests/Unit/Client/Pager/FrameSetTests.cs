using Rum.Pager.Paging;

namespace Rum.Unit.Tests.Pager;

public sealed class FrameSetTests
{
    [Theory, InlineData(1), InlineData(2), InlineData(3)]
    public void Frames_are_conserved_and_never_given_twice(int seed)
    {
        FrameSet[] sets = [new(512, isFull: true), new(512, isFull: false)];
        int[] setOf = new int[512];
        var random = new Random(seed);
        for (int step = 0; step < 20_000; step++)
        {
            int from = random.Next(512) < sets[0].Count ? 0 : 1,
                first = sets[from].Take(1 + random.Next(FrameSet.Run), out int count);
            for (int frame = first; frame < first + count; frame++)
            {
                Assert.Equal(from, setOf[frame]);
                sets[setOf[frame] = 1 - from].Add(frame);
            }

            Assert.Equal((512 - setOf.Sum(), setOf.Sum()), (sets[0].Count, sets[1].Count));
        }
    }

    [Fact]
    public void Taking_the_lowest_leaves_most_frames_untouched()
    {
        var set = new FrameSet(32 * FrameSet.Run, isFull: true);
        var random = new Random(1);
        Queue<int> taken = [];
        for (int step = 0; step < 5000; step++)
        {
            int wanted = random.Next(2) == 0 ? 1 : 1 + random.Next(FrameSet.Run),
                first = set.TakeLowest(wanted, out int count);
            Assert.True(count == wanted && first + count <= 12 * FrameSet.Run, $"{count} frames at {first}");
            for (int i = 0; i < count; i++)
                taken.Enqueue(first + i);
            while (taken.Count > 4 * FrameSet.Run)
                set.Add(taken.Dequeue());
        }
    }

    [Fact]
    public void Whole_blocks_stay_whole_while_there_are_single_frames()
    {
        var set = new FrameSet(4 * FrameSet.Run, isFull: false);
        for (int frame = 0; frame < FrameSet.Run + 3; frame++)
            set.Add(frame);
        for (int i = 0; i < 3; i++)
            Assert.Equal(FrameSet.Run + i, set.Take(1, out _));
        Assert.Equal((0, FrameSet.Run), (set.Take(FrameSet.Run, out int count), count));
    }
}
