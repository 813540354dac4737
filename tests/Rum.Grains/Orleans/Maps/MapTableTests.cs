using System.Text;
using Rum.Grains.Maps.Store;
using Rum.SharedMap.Wire;

namespace Rum.Grains.Tests.Maps;

/// <summary>A partition's hash table, without silos.</summary>
public sealed partial class MapTableTests
{
    private readonly Random _random = new(1);
    private readonly Clock _clock = new();
    private readonly MapCounters _counters = new();
    private readonly MemorySegment _segment;
    private long _versions;

    public MapTableTests() => _segment = new MemorySegment(_random);

    [Theory]
    [InlineData(0.0)]
    [InlineData(0.1)]
    public async Task It_agrees_with_a_dictionary_and_a_crash_leaves_each_key_old_or_new(double crashRate)
    {
        Dictionary<string, MapRequest?> model = [];
        MapTable table = await OpenAsync();
        for (int round = 0; round < Soak.Or(200, 20_000); round++)
        {
            List<MapRequest> batch = [.. Enumerable.Range(0, _random.Next(1, 80)).Select(_ => RandomRequest())];
            try
            {
                _segment.CrashRate = crashRate;
                foreach ((MapRequest request, MapReply reply) in batch.Zip(await table.ExecuteAsync(batch)))
                {
                    MapRequest? before = model.GetValueOrDefault(KeyOf(request));
                    if (request.Operation == MapOperation.Get)
                        Assert.True(Shows(reply, before));
                    else
                        model[KeyOf(request)] = request.Operation == MapOperation.Set ? request : null;
                }
            }
            catch (MapFailure e) when (e.Status == MapStatus.Unavailable)
            {
                _segment.CrashRate = 0;
                table = await OpenAsync();
                foreach (IGrouping<string, MapRequest> key in batch.Where(static one => one.Writes).GroupBy(KeyOf))
                {
                    MapReply now = await RunAsync(table, Get(key.Key));
                    MapRequest? last = key.Last().Operation == MapOperation.Set ? key.Last() : null;
                    Assert.True(Shows(now, last) || Shows(now, model.GetValueOrDefault(key.Key)));
                    model[key.Key] = Shows(now, last) ? last : model.GetValueOrDefault(key.Key);
                }
            }
        }
        _segment.CrashRate = 0;
        table = await OpenAsync();
        foreach ((string key, MapRequest? set) in model)
            Assert.True(Shows(await RunAsync(table, Get(key)), set));
        // The split log has more than one page, and no pages have leaked.
        Assert.NotEqual(0, BitConverter.ToInt32(_segment.Stored[0], 8));
        Assert.InRange(_segment.Pages, 1000, 6000);
    }

    [Fact]
    public async Task Entries_expire_slide_and_do_not_return_on_a_slower_clock()
    {
        MapTable table = await OpenAsync();
        await RunAsync(table, Set("fixed", 1) with { LifetimeMs = 100 });
        await RunAsync(table, Set("sliding", 9000) with { SlidingMs = 100, LifetimeMs = 250 });
        await RunAsync(table, Set("unused", 1) with { SlidingMs = 100 });
        async Task<bool> HasAsync(string key, long atMs)
        {
            _clock.NowMs = atMs;
            return (await RunAsync(table = await OpenAsync(), Get(key))).Status == MapStatus.Ok;
        }
        Assert.True(await HasAsync("fixed", 90));
        Assert.True(await HasAsync("sliding", 90));
        Assert.False(await HasAsync("fixed", 101));
        Assert.False(await HasAsync("fixed", 90));
        Assert.False(await HasAsync("unused", 101));
        Assert.True(await HasAsync("sliding", 180));
        Assert.False(await HasAsync("sliding", 251));
    }

    [Fact]
    public async Task At_the_quota_a_set_changes_nothing_until_entries_expire()
    {
        _segment.PagesMax = 200;
        MapTable table = await OpenAsync();
        MapRequest kept = Set("kept", 10);
        await RunAsync(table, kept);
        for (int i = 0; (await RunAsync(table, Set($"{i}", 5000) with { LifetimeMs = 10 })).Status == MapStatus.Ok; )
            i++;
        MapReply refused = await RunAsync(table, Set("kept", 600_000));
        Assert.Equal((MapStatus.OutOfMemory, "over quota"), (refused.Status, refused.Reason));
        Assert.True(Shows(await RunAsync(table, Get("kept")), kept));
        _clock.NowMs = 11;
        Assert.Equal(MapStatus.Ok, (await RunAsync(table, Set("kept", 200_000))).Status);
    }

    [Fact]
    public async Task Expired_entries_that_are_never_read_do_not_pile_up()
    {
        MapTable table = await OpenAsync();
        for (; _clock.NowMs < 3000; _clock.NowMs++)
            await RunAsync(table, Set($"{_clock.NowMs}", 3000) with { LifetimeMs = 100 });
        Assert.InRange(_segment.Pages, 100, 200);
    }

    [Fact]
    public async Task A_repeated_write_is_confirmed_or_reported_but_never_applied_twice()
    {
        const MapFlags Repeated = MapFlags.Repeated,
            RepeatedIf = Repeated | MapFlags.Conditional;
        MapTable table = await OpenAsync();
        MapRequest first = Set("key", 1),
            second = Set("key", 2) with { Flags = RepeatedIf, Expected = first.Version };
        Assert.Equal(MapStatus.Unknown, (await RunAsync(table, first with { Flags = RepeatedIf })).Status);
        await RunAsync(table, first);
        Assert.Equal(MapStatus.Ok, (await RunAsync(table, first with { Flags = Repeated })).Status);
        Assert.Equal(MapStatus.Ok, (await RunAsync(table, second)).Status);
        Assert.Equal(MapStatus.Unknown, (await RunAsync(table, first with { Flags = Repeated })).Status);
        Assert.True(Shows(await RunAsync(table, Get("key")), second));
    }

    [Fact]
    public async Task Without_a_lease_a_fenced_writer_answers_no_read_from_its_cache()
    {
        MapTable table = await OpenAsync();
        await RunAsync(table, Set("key", 1));
        _segment.CrashRate = 1;
        Assert.Equal(MapStatus.Ok, (await RunAsync(table, Get("key"))).Status);
        _segment.IsLeased = false;
        await Assert.ThrowsAsync<MapFailure>(() => RunAsync(table, Get("key")));
    }

    [Fact]
    public async Task Damaged_pages_are_refused_with_a_reason_and_never_with_another_exception()
    {
        await (await OpenAsync()).ExecuteAsync([.. Enumerable.Range(0, 60).Select(_ => RandomRequest())]);
        Dictionary<long, byte[]> intact = new(_segment.Stored);
        int refused = 0;
        for (int round = 0; round < Soak.Or(300, 100_000); round++)
        {
            _segment.Stored.Clear();
            foreach ((long page, byte[] image) in intact)
            {
                _segment.Stored[page] = [.. image];
                if (_random.Next(8) == 0)
                    _segment.Stored[page][_random.Next(60)] = (byte)_random.Next(256);
            }
            try
            {
                MapTable table = await OpenAsync();
                await table.ExecuteAsync([.. Enumerable.Range(0, 10).Select(_ => RandomRequest())]);
                await RunAsync(table, new MapRequest(MapOperation.ListKeys, default));
            }
            catch (MapFailure e) when (e.Status == MapStatus.Incompatible)
            {
                refused++;
            }
        }
        Assert.NotEqual(0, refused);
    }

    [Fact]
    public void The_hash_of_a_key_is_a_stored_format() =>
        Assert.Equal(12616310686341562283UL, KeyHash.Of("a key of some length"u8));

    private static string KeyOf(MapRequest request) => Encoding.UTF8.GetString(request.Key.Span);

    private static MapRequest Get(string key) => new(MapOperation.Get, Encoding.UTF8.GetBytes(key));

    private static bool Shows(MapReply reply, MapRequest? set) =>
        set is { } one
            ? reply.Version == one.Version && reply.Payload.Span.SequenceEqual(one.Value.Span)
            : reply.Status == MapStatus.Absent;

    private static async Task<MapReply> RunAsync(MapTable table, MapRequest request) =>
        (await table.ExecuteAsync([request]))[0];

    private Task<MapTable> OpenAsync() => MapTable.OpenAsync(_segment, new BucketCache(20), _clock, _counters);

    private MapRequest Set(string key, int bytes)
    {
        byte[] value = new byte[bytes];
        _random.NextBytes(value);
        return Get(key) with { Operation = MapOperation.Set, Value = value, Version = ++_versions };
    }

    private MapRequest RandomRequest()
    {
        string key = $"key {_random.Next(4000)}";
        return _random.Next(10) switch
        {
            < 2 => Get(key),
            2 => Get(key) with { Operation = MapOperation.Remove },
            3 => Set(key, _random.Next(20_000)),
            _ => Set(key, _random.Next(2100)),
        };
    }

    private sealed class Clock : TimeProvider
    {
        private long _ticks;

        public long NowMs { get; set; }

        public override DateTimeOffset GetUtcNow() => DateTimeOffset.FromUnixTimeMilliseconds(NowMs);

        public override long GetTimestamp() => ++_ticks;
    }
}
