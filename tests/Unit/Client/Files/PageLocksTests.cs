using Rum.Core;
using Rum.Pager.Files;

namespace Rum.Unit.Files;

public sealed class PageLocksTests
{
    [Fact]
    public void A_page_has_one_writer_whatever_others_come_and_go()
    {
        const int Most = 64,
            Pages = 2_000;
        var random = new Random(1);
        var locks = new PageLocks(Most);
        var segment = new SegmentId(7);
        var taken = new bool[Pages + Most];
        var writes = new List<(int Page, int Count)>();
        for (int i = 0; i < 100_000; i++)
        {
            if (writes.Count < Most && random.Next(2) == 0)
            {
                int page = random.Next(Pages),
                    wanted = random.Next(1, 40),
                    got = locks.Take(segment, page, wanted);
                Assert.Equal(taken[page], got == 0);
                Assert.True(
                    got <= wanted && !taken.AsSpan(page, got).Contains(true),
                    $"{got} pages from {page} on, some of them taken"
                );
                if (got == 0)
                    continue;
                taken.AsSpan(page, got).Fill(true);
                writes.Add((page, got));
            }
            else if (writes.Count > 0)
            {
                int which = random.Next(writes.Count);
                (int page, int count) = writes[which];
                writes.RemoveAt(which);
                taken.AsSpan(page, count).Clear();
                locks.Give(segment, page, count);
            }
            Assert.Equal(writes.Count == 0, locks.Count == 0);
        }
        Assert.Equal(32, locks.Take(new SegmentId(8), 32, 32));
    }
}
