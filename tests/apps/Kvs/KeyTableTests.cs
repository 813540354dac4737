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
                    table.Set(hash, bytes, expires, isFirst: random.Next(2) == 0);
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

    [Theory]
    [InlineData(99, 0), InlineData(150, 1), InlineData(250, 1)]
    public void An_expiry_after_the_start_counts_once_also_when_a_sweep_came_before_its_record(long expires, int count)
    {
        const ulong Hash = 1UL << 40;
        var table = new KeyTable(100);
        table.Sweep(200);
        for (int pass = 0; pass < 3; pass++)
        {
            table.Set(Hash, 10, expires, isFirst: pass == 0);
            Assert.Equal(new KeyFigures(0, 0, 0, 0, count), table.Sweep(300 + pass));
        }
    }
}
