using Rum.Mount;

namespace Rum.Cluster.Tests.Mounts;

public sealed class FailedRangesTests
{
    [Fact]
    public void They_are_exactly_the_bytes_that_failed_and_were_not_replaced()
    {
        for (int seed = 1; seed <= 100; seed++)
        {
            var random = new Random(seed);
            var ranges = new FailedRanges();
            bool[] failed = new bool[200];
            for (int i = 0; i < 300; i++)
            {
                int start = random.Next(180),
                    length = random.Next(1, 20),
                    kind = random.Next(3);
                Span<bool> bytes = failed.AsSpan(start, length);
                if (kind == 0)
                    Assert.Equal((seed, bytes.Contains(true)), (seed, ranges.Overlaps(start, start + length)));
                else
                    bytes.Fill(kind == 1);
                if (kind == 1)
                    ranges.Add(start, start + length);
                if (kind == 2)
                    ranges.Remove(start, start + length);
                Assert.Equal(!failed.Contains(true), ranges.IsEmpty);
            }
        }
    }
}
