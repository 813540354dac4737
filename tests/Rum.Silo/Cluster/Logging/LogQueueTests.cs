using System.Collections.Concurrent;
using Rum.Silo.Logging;

namespace Rum.Cluster.Tests.Logging;

public sealed class LogQueueTests
{
    [Fact]
    public async Task A_stalled_reader_costs_lines_that_are_counted_and_blocks_nobody()
    {
        const int Lines = 3000;
        using var reads = new ManualResetEventSlim();
        var written = new ConcurrentQueue<string>();
        long before = LogQueue.Dropped;
        using var queue = new LogQueue(
            line =>
            {
                reads.Wait();
                written.Enqueue(line);
                return true;
            },
            static dropped => $"dropped {dropped}"
        );
        for (int i = 0; i < Lines; i++)
            queue.Add($"{i}".PadRight(1024));
        long lost = LogQueue.Dropped - before;
        Assert.InRange(Lines - lost, LogQueue.CharsMax / 1024, (LogQueue.CharsMax / 1024) + 1);

        reads.Set();
        await Eventually.Async(() => written.Contains($"dropped {lost}"), "the count of dropped lines is logged");
        Assert.Equal(Lines - lost + 1, written.Count);
        Assert.StartsWith("0 ", written.First());
    }
}
