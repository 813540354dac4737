using Rum.KeyValue.Engine;

namespace Rum.Tests;

public sealed class KeyTableTests
{
    [Theory]
    [InlineData(1, 1), InlineData(2, 3), InlineData(3, 1024)]
    public void Its_figures_are_those_of_a_dictionary(int seed, int shards)
    {
        var random = new Random(seed);
        ulong[] hashes =
        [
            .. Enumerable
                .Range(0, 3000)
                .Select(_ => ((ulong)random.NextInt64(long.MinValue, long.MaxValue) << 10) | (uint)random.Next(shards)),
        ];
        long now = 1,
            expired = 0;
        var table = new KeyTable(now);
        Dictionary<ulong, (long Bytes, long Expires)> model = [];
        for (int round = 0; round < 200; round++)
        {
            // It fills and empties by turns.
            int adds = round / 20 % 2 == 0 ? 9 : 1;
            for (int step = 0; step < 500; step++)
            {
                ulong hash = hashes[random.Next(hashes.Length)];
                long bytes = 1 + random.NextInt64(1L << random.Next(1, 32)),
                    expires = random.Next(3) == 0 ? now + random.Next(200_000) : 0;
                if (random.Next(10) < adds)
                {
                    table.Set(hash, bytes, expires);
                    model[hash] = (bytes, expires);
                }
                else
                {
                    table.Remove(hash);
                    model.Remove(hash);
                }
            }
            now += random.Next(20_000);
            expired += model
                .Where(one => one.Value.Expires > 0 && one.Value.Expires < now)
                .Count(one => model.Remove(one.Key));
            long[] left = [.. model.Values.Where(static one => one.Expires > 0).Select(one => one.Expires - now)];
            long all = model.Values.Sum(static one => one.Bytes),
                meanMs = left.Sum() / Math.Max(1, left.Length) / TimeSpan.TicksPerMillisecond;
            KeyFigures figures = table.Sweep(now);
            Assert.Equal(new KeyFigures(model.Count, left.Length, meanMs, figures.Bytes, expired), figures);
            Assert.InRange(figures.Bytes, all - (all / 500), all);
        }
    }
}
