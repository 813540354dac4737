using Rum.Core;
using Rum.Grains.Maps.Store;
using Rum.SharedMap.Wire;

namespace Rum.Grains.Tests.Maps;

// Eviction, shrinking, and the requests of protocol 2.
public sealed partial class MapTableTests
{
    [Theory]
    [InlineData(0.0)]
    [InlineData(0.15)]
    public async Task It_shrinks_between_writes_and_crashes_without_losing_an_entry(double crashRate)
    {
        Dictionary<string, MapRequest> model = [];
        MapTable table = await OpenAsync();
        for (int round = 0; round < Soak.Or(3, 100); round++)
        {
            List<MapRequest> sets =
            [
                .. Enumerable
                    .Range(0, 3000)
                    .Select(key =>
                        Set(
                            $"{key}",
                            _random.Next(
                                key % 750 == 0 ? 900_000
                                : key % 9 == 0 ? 20_000
                                : 2000
                            )
                        )
                    ),
            ];
            await table.ExecuteAsync(sets);
            sets.ForEach(set => model[KeyOf(set)] = set);
            await table.ExecuteAsync([
                .. model.Keys.ToArray().Where(key => _random.Next(5) > 0 && model.Remove(key)).Select(Remove),
            ]);
            int before = _segment.Pages;
            for (int rounds = 0; rounds < 2; )
            {
                _segment.CrashRate = crashRate;
                try
                {
                    rounds += await table.UpkeepStepAsync() > 0 ? 1 : 0;
                }
                catch (MapFailure e) when (e.Status == MapStatus.Unavailable)
                {
                    table = await OpenAsync();
                }
                _segment.CrashRate = 0;
                string key = $"{_random.Next(3000)}";
                await RunAsync(table, model[key] = Set(key, _random.Next(6000)));
            }
            Assert.InRange(_segment.Pages, 0, before / 2);
            table = await OpenAsync();
            foreach ((string key, MapRequest set) in model)
                Assert.True(Shows(await RunAsync(table, Get(key)), set));
            Assert.Equal(model.Count, await CountAsync(table));
        }
        await table.ExecuteAsync([.. model.Keys.Select(Remove)]);
        while (await table.UpkeepStepAsync() != long.MaxValue) { }
        Assert.Equal(SegmentSpace.PagesMin, _segment.Pages);
    }

    [Fact]
    public async Task A_full_table_returns_its_memory_when_its_entries_expire()
    {
        _segment.PagesMax = 1200;
        await FillAsync(await OpenAsync(), key => Set(key, 900) with { LifetimeMs = 500 });
        MapTable table = await OpenAsync();
        long delayMs;
        while ((delayMs = await table.UpkeepStepAsync()) == 0) { }
        Assert.Equal((501, 1200), (delayMs, _segment.Pages));
        _clock.NowMs = delayMs;
        while (await table.UpkeepStepAsync() != long.MaxValue) { }
        Assert.Equal(SegmentSpace.PagesMin, _segment.Pages);
        Assert.True(_segment.Stored[0].StartsWith("RUM map2"u8));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_full_cache_takes_any_sizes_and_keeps_used_and_durable_entries(bool byLimit)
    {
        const int Pages = 800;
        long limit = Bound(Pages, byLimit);
        MapTable table = await OpenAsync();
        List<MapRequest> durable = [.. Enumerable.Range(0, 40).Select(key => Set($"state {key}", key * 200))];
        MapRequest used = Cached("used", 5000);
        await table.ExecuteAsync([.. durable, used]);
        int written = 0;
        foreach (int bytes in (int[])[300, 1_000_000, 1500, 100_000, 3000, 600])
        {
            for (int total = 0; total < 3 * Pages * Layout.PageSize / 2; total += bytes)
            {
                MapRequest set = Cached($"{written++}", bytes) with { SizeLimit = limit };
                Assert.Equal(MapStatus.Ok, (await RunAsync(table, set)).Status);
                Assert.True(Shows(await RunAsync(table, Get("used")), used));
            }
            Assert.InRange(_segment.Pages, 0, Pages);
            Assert.InRange(
                (await CountAsync(table) - durable.Count) * bytes,
                Pages * Layout.PageSize / 4,
                long.MaxValue
            );
        }
        Assert.InRange(_segment.Resizes, 0, 60);
        Assert.Equal(written + durable.Count + 1, await CountAsync(table = await OpenAsync()) + _counters.Evictions);
        foreach (MapRequest set in durable)
            Assert.True(Shows(await RunAsync(table, Get(KeyOf(set))), set));
    }

    [Fact]
    public async Task New_entries_outlast_older_ones_that_were_read_more_often()
    {
        _segment.PagesMax = 256;
        MapTable table = await OpenAsync();
        for (int key = 0; key < 300; key++)
            await RunAsync(table, Cached($"{key}", 3000));
        for (int read = 0; read < 900; read++)
            await RunAsync(table, Get($"{read % 300}"));
        int kept = 0;
        for (int key = 300; key < 340; key++)
            await RunAsync(table, Cached($"{key}", 3000));
        for (int key = 300; key < 340; key++)
            kept += (await RunAsync(table, Get($"{key}"))).Status == MapStatus.Ok ? 1 : 0;
        // Those that were written before the next eviction have the floor from before the reads.
        Assert.InRange(kept, 36, 40);
    }

    [Fact]
    public async Task A_refused_cache_write_removes_its_old_value_and_nothing_else()
    {
        _segment.PagesMax = 100;
        MapTable table = await OpenAsync();
        await table.ExecuteAsync([Cached("key", 10), Cached("other", 10)]);
        Assert.True((await RunAsync(table, Cached("key", 500_000))).LacksClusterMemory);
        Assert.Equal(MapStatus.Absent, (await RunAsync(table = await OpenAsync(), Get("key"))).Status);
        Assert.Equal(MapStatus.Ok, (await RunAsync(table, Get("other"))).Status);
    }

    [Theory]
    [InlineData(500, false)]
    [InlineData(3000, false)]
    [InlineData(512 << 10, false)]
    [InlineData(1 << 20, true)]
    public async Task A_full_map_accepts_overwrites_that_are_no_longer(int bytes, bool byLimit)
    {
        long limit = Bound(600, byLimit);
        MapTable table = await OpenAsync();
        int count = await FillAsync(table, key => Set(key, bytes) with { SizeLimit = limit });
        await FillAsync(table, key => Set($"small {key}", 700) with { SizeLimit = limit });
        Assert.NotEqual(0, count);
        foreach (int length in (int[])[bytes, bytes / 2])
        {
            List<MapRequest> sets =
            [
                .. Enumerable.Range(0, count).Select(key => Set($"{key}", length) with { SizeLimit = limit }),
            ];
            await table.ExecuteAsync(sets);
            while (await table.UpkeepStepAsync() != long.MaxValue) { }
            Assert.InRange(_segment.Pages, 0, 600);
            foreach (MapRequest set in sets)
                Assert.True(Shows(await RunAsync(table, Get(KeyOf(set))), set));
        }
    }

    [Fact]
    public async Task A_listing_has_each_lasting_key_once_while_buckets_split_and_merge()
    {
        MapTable table = await OpenAsync();
        string[] lasting = [.. Enumerable.Range(0, 1500).Select(static key => $"a lasting key with the number {key}")],
            passing = [.. Enumerable.Range(0, 500).Select(static key => $"passing {key}")];
        await table.ExecuteAsync([.. lasting.Select(key => Set(key, 1))]);
        List<string> listed = [];
        MapRequest request = Get("a last") with { Operation = MapOperation.ListKeys };
        for (int step = 0; step == 0 || request.Version != 0; step++)
        {
            await table.ExecuteAsync([.. passing.Select(key => step % 2 == 0 ? Set(key, 1500) : Remove(key))]);
            while (await table.UpkeepStepAsync() == 0) { }
            MapReply reply = await RunAsync(table, request);
            Assert.InRange(reply.Payload.Length, 0, KeyList.BytesMax);
            listed.AddRange(KeyList.Read(reply.Payload.Span));
            request = request with { Version = reply.Version };
        }
        Assert.Equal(lasting.Order(), listed.Order());
    }

    [Fact]
    public async Task An_increment_keeps_the_first_expiry_and_is_never_applied_twice()
    {
        MapTable table = await OpenAsync();
        MapRequest first = Add(5);
        Assert.Equal("5", (await RunAsync(table, first)).Reason);
        Assert.Equal("5", (await RunAsync(table, first with { Flags = MapFlags.Repeated })).Reason);
        _clock.NowMs = 100;
        Assert.Equal("-2", (await RunAsync(table, Add(-7))).Reason);
        Assert.Equal(MapStatus.Unknown, (await RunAsync(table, first with { Flags = MapFlags.Repeated })).Status);
        Assert.Equal(MapStatus.Conflict, (await RunAsync(table, Add(long.MinValue))).Status);
        _clock.NowMs = 101;
        Assert.Equal("1", (await RunAsync(table, Add(1))).Reason);

        MapRequest Add(long delta) =>
            Set("sum", 0) with
            {
                Operation = MapOperation.Increment,
                Value = BitConverter.GetBytes(delta),
                LifetimeMs = 100,
            };
    }

    private static MapRequest Remove(string key) => Get(key) with { Operation = MapOperation.Remove };

    private static async Task<long> CountAsync(MapTable table) =>
        PartitionSize.Read((await RunAsync(table, new MapRequest(MapOperation.Measure, default))).Payload.Span).Entries;

    private static async Task<int> FillAsync(MapTable table, Func<string, MapRequest> setOf)
    {
        int count = 0;
        while ((await RunAsync(table, setOf($"{count}"))).Status == MapStatus.Ok)
            count++;
        return count;
    }

    private MapRequest Cached(string key, int bytes) => Set(key, bytes) with { Flags = MapFlags.Evictable };

    // Returns a size limit, or sets a quota.
    private long Bound(int pages, bool byLimit)
    {
        _segment.PagesMax = byLimit ? int.MaxValue : pages;
        return byLimit ? (long)pages * Layout.PageSize * MapLimits.Partitions : 0;
    }
}
