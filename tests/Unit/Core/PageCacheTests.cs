using Rum.Cache.Bench;
using Rum.Core.Cache;

namespace Rum.Unit.Tests.Core;

/// <summary>What the cache is chosen by, and what it learns.</summary>
public sealed class PageCacheTests
{
    [Fact]
    public void A_trace_reads_as_it_was_written()
    {
        long[] pages =
        [
            .. Enumerable
                .Range(0, 5000)
                .Select(static i => (0x7F00_0000_0000L >> 12) + (i * 7919L % 100_003 * (i % 3 == 0 ? 1 : 1000))),
            0,
            1,
            1,
        ];
        PageUse[] uses = [.. pages.Select(static (page, i) => new PageUse(page, i % 3, i / 3 % 3))];
        string path = Path.Combine(Path.GetTempPath(), Path.GetRandomFileName());
        var trace = new PageTraceWriter(path);
        string file = $"{path}.{Environment.ProcessId}";
        try
        {
            foreach (PageUse use in uses)
                trace.Use(use);
            trace.Flush();
            Assert.Equal(uses, PageTraceReader.Read(File.ReadAllBytes(file)));
        }
        finally
        {
            File.Delete(file);
        }
        Assert.Throws<InvalidDataException>(() => PageTraceReader.Read("something else"u8));
    }

    [Fact]
    public void A_replay_keeps_near_pages_in_place_and_closes_wide_gaps()
    {
        const long Range = 1 << 18,
            Far = 1L << 35;

        List<PageUse> uses = PageTraceReader.CloseGaps([new(Far + 7), new(Range - 1), new(Range, 1, 2)]);

        Assert.Equal([new((5 * Range) + 7), new((3 * Range) - 1), new(3 * Range, 1, 2)], uses);
    }
}
