using Rum.Core;
using Rum.KeyValue.Devices;
using Rum.KeyValue.Engine;
using Tsavorite.core;

namespace Rum.Tests;

/// <summary>What a commit's write does, and whom it tells.</summary>
public sealed class CommitBarrierTests
{
    private const int Page = Layout.PageSize;

    [Fact]
    public void The_end_of_a_commit_record_is_sent_only_after_all_pages_before_it()
    {
        var random = new Random(1);
        for (int trial = 0; trial < 10_000; trial++)
        {
            long from = random.Next(8) * Page,
                until = from + (random.Next(1, 12) * Page),
                tail = random.Next(64, 20 * Page),
                end = tail + random.Next(48, 3 * Page),
                lastPage = (end - 1) & -Page;
            var barrier = new CommitBarrier();
            barrier.Expect(tail);
            // The record's place may become known while the write is under way.
            int knownFrom = random.Next(3),
                parts = 0;
            for (long start = from, stop; start < until; start = stop)
            {
                if (parts++ == knownFrom)
                    barrier.Place(end);
                stop = barrier.PartEnd(start, until);
                Assert.InRange(stop, start + Page, until);
                Assert.False(start < lastPage && lastPage < stop, $"trial {trial}");
            }
            Assert.InRange(parts, 1, knownFrom + 2);
        }
    }

    [Fact]
    public async Task The_engine_hears_of_all_that_is_saved_and_of_an_error_after_that()
    {
        List<(long Until, uint Error)> heard = [];
        using var notices = new SavedNotices(saved =>
        {
            lock (heard)
                heard.Add((saved.UntilAddress, saved.ErrorCode));
        });
        for (int end = 1; end <= 1000; end++)
            notices.Add(new CommitInfo { FromAddress = end - 1, UntilAddress = end });
        await Eventually.Async(() => Last(1) is [(1000, 0)], "the engine hears of the last write");

        notices.Add(new CommitInfo { FromAddress = 1000, UntilAddress = 1001 });
        notices.Add(
            new CommitInfo
            {
                FromAddress = 1001,
                UntilAddress = 1002,
                ErrorCode = 5,
            }
        );
        Assert.Equal([(1001, 0), (1002, 5)], Last(2));

        (long, uint)[] Last(int count)
        {
            lock (heard)
                return [.. heard.TakeLast(count)];
        }
    }
}
