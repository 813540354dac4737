using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Rum.Tests;

/// <summary>The store within a .NET program.</summary>
[Collection("session of the test process")]
public sealed class EmbeddedTests(SharedSilo silo)
{
    [Fact]
    public async Task A_program_has_its_keys_again()
    {
        await using RumClient client = await RumClient.ConnectAsync(
            new RumClientOptions { Machines = silo.Machines, Faults = RumFaults.Inline }
        );
        await using (
            RumKeyValueStore store = await RumKeyValueStore.OpenAsync(
                client,
                new RumKeyValueStoreOptions { Memory = 32 << 20 }
            )
        )
        {
            Assert.Null(await store.GetAsync("a"u8.ToArray()));
            await store.SetAsync("a"u8.ToArray(), "1"u8.ToArray());
            Assert.False(await store.AddAsync("a"u8.ToArray(), "2"u8.ToArray()));
            Assert.False(await store.CompareExchangeAsync("a"u8.ToArray(), "2"u8.ToArray(), "3"u8.ToArray()));
            Assert.True(await store.CompareExchangeAsync("a"u8.ToArray(), "1"u8.ToArray(), "3"u8.ToArray()));
            Assert.Equal(
                "4"u8.ToArray(),
                await store.GetOrAddAsync("b"u8.ToArray(), static () => ValueTask.FromResult("4"u8.ToArray()))
            );
            Assert.Equal(
                "4"u8.ToArray(),
                await store.GetOrAddAsync("b"u8.ToArray(), static () =>
                    throw new InvalidOperationException("there is one")
                )
            );
            await store.SetAsync("short"u8.ToArray(), Array.Empty<byte>(), TimeSpan.FromMilliseconds(50));
            await Eventually.Async(
                async () => await store.GetAsync("short"u8.ToArray()) is null,
                "the short-lived key is gone"
            );
            Assert.True(await store.DeleteAsync("b"u8.ToArray()));
            Assert.False(await store.DeleteAsync("b"u8.ToArray()));
        }
        await using RumKeyValueStore again = await RumKeyValueStore.OpenAsync(
            client,
            new RumKeyValueStoreOptions { Memory = 32 << 20 }
        );
        Assert.Equal("3"u8.ToArray(), await again.GetAsync("a"u8.ToArray()));
        var keys = new List<byte[]>();
        await foreach (byte[] key in again.GetKeysAsync())
            keys.Add(key);
        Assert.Equal(["a"u8.ToArray()], keys);
    }

    [Fact]
    public async Task A_null_array_expects_no_key_and_an_empty_one_an_empty_value()
    {
        await using RumClient client = await ConnectAsync();
        await using RumKeyValueStore store = await OpenAsync(client, "exchange");
        byte[] key = [1],
            empty = [];
        byte[]? none = await store.GetAsync(key);
        Assert.False(await store.CompareExchangeAsync(key, empty, key));
        Assert.True(await store.CompareExchangeAsync(key, none, empty));
        Assert.False(await store.CompareExchangeAsync(key, none, key));
        Assert.False(await store.CompareExchangeAsync(key, null, key));
        Assert.True(await store.CompareExchangeAsync(key, empty, key));
    }

    [Fact]
    public async Task A_call_completes_when_its_write_is_stored_and_calls_share_commits()
    {
        await using RumClient client = await ConnectAsync();
        await using RumKeyValueStore store = await OpenAsync(client, "stored");
        var server = (KeyValue.KeyValueServer)Reflected.Field(store, "_engine");
        var log = server.Database.AppendOnlyFile.Log.SingleLog;
        byte[] key = [1];
        long before = server.Commits.Stored;
        Task first;
        Task[] others;
        using (new HeldCommit(server))
        {
            first = Task.Run(() => store.SetAsync(key, key).AsTask());
            await Eventually.Async(() => !server.Commits.IsIdle, "the first commit has begun");
            others = [.. Enumerable.Range(0, 50).Select(_ => store.SetAsync(key, key).AsTask())];
            Assert.DoesNotContain(others.Append(first), static call => call.IsCompleted);
        }
        await Task.WhenAll([first, .. others]).WaitAsync(Eventually.Patience);
        Assert.Equal(log.TailAddress, log.FlushedUntilAddress);
        Assert.InRange(server.Commits.Stored - before, 2, 4);
    }

    [Fact]
    public async Task A_read_gives_its_sliding_expiry_to_no_other_entry()
    {
        await using RumClient client = await ConnectAsync();
        await using RumKeyValueStore store = await OpenAsync(client, "sliding");
        var cache = new RumDistributedCache(() => store);
        var brief = new DistributedCacheEntryOptions { SlidingExpiration = TimeSpan.FromMilliseconds(200) };
        string[] keys = [.. Enumerable.Range(0, 200).Select(static i => $"{i}")];
        foreach (string key in keys)
        {
            await cache.SetAsync(key, new byte[100_000], brief);
            Task reading = Task.Run(async () =>
            {
                while (await cache.GetAsync(key) is { Length: > 1 }) { }
            });
            await cache.GetAsync(key);
            await cache.SetAsync(key, [1], new());
            await reading;
        }
        await store.SetAsync("clock"u8.ToArray(), Array.Empty<byte>(), brief.SlidingExpiration);
        await Eventually.Async(async () => await store.GetAsync("clock"u8.ToArray()) is null, "the time has passed");
        Assert.All(keys, key => Assert.Equal([1], cache.Get(key)));
    }

    [Fact]
    public async Task A_host_has_its_cache_in_the_silos()
    {
        HostApplicationBuilder builder = Host.CreateApplicationBuilder();
        builder.Services.AddRumClient(options =>
        {
            options.Machines = silo.Machines;
            options.Faults = RumFaults.Inline;
        });
        builder.Services.AddRumDistributedCache(options => options.Memory = 32 << 20);
        using IHost host = builder.Build();
        await host.StartAsync();
        var cache = host.Services.GetRequiredService<IDistributedCache>();
        await cache.SetStringAsync(
            "session",
            "Ada",
            new DistributedCacheEntryOptions { SlidingExpiration = TimeSpan.FromMinutes(1) }
        );
        Assert.Equal("Ada", await cache.GetStringAsync("session"));
        await cache.RemoveAsync("session");
        Assert.Null(await cache.GetAsync("session"));

        await cache.SetStringAsync("\ud800", "one");
        Assert.Null(await cache.GetAsync("\ud801"));
        await cache.SetAsync("past", [1], new() { AbsoluteExpiration = DateTimeOffset.UnixEpoch });
        Assert.Null(await cache.GetAsync("past"));
        await cache.SetAsync(
            "past",
            [1],
            new() { AbsoluteExpiration = DateTimeOffset.UnixEpoch, AbsoluteExpirationRelativeToNow = TimeSpan.MaxValue }
        );
        Assert.Null(await cache.GetAsync("past"));
        await cache.SetAsync("brief", [1], new() { SlidingExpiration = TimeSpan.FromTicks(1) });
        await Eventually.Async(async () => await cache.GetAsync("brief") is null, "the brief entry has expired");
        await cache.SetAsync(
            "lasting",
            [1],
            new() { SlidingExpiration = TimeSpan.MaxValue, AbsoluteExpirationRelativeToNow = TimeSpan.MaxValue }
        );
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cache.RemoveAsync("lasting", new(true)));
        Assert.Equal([1], await cache.GetAsync("lasting"));
        await Assert.ThrowsAsync<ArgumentNullException>("key", () => cache.GetAsync(null!));
        await host.StopAsync();
    }

    private static ValueTask<RumKeyValueStore> OpenAsync(RumClient client, string name) =>
        RumKeyValueStore.OpenAsync(client, new RumKeyValueStoreOptions { Name = name, Memory = 32 << 20 });

    private ValueTask<RumClient> ConnectAsync() =>
        RumClient.ConnectAsync(new RumClientOptions { Machines = silo.Machines, Faults = RumFaults.Inline });
}
