using System.Runtime.InteropServices;
using Garnet.server;
using Rum.KeyValue.Engine;
using Tsavorite.core;

namespace Rum.Tests;

/// <summary>How values leave a server's memory, and come back.</summary>
[Collection("session of the test process")]
public sealed class MemoryTests(SharedSilo silo)
{
    private const int Memory = 32 << 20,
        LargeBytes = 2 << 20;

    private static readonly string s_large = new('v', LargeBytes);

    [Fact]
    public async Task Large_values_leave_the_memory_however_few_they_are()
    {
        await using HostedServer hosted = await HostedServer.StartAsync(silo, "few large", Memory);
        using var client = new RespConnection(hosted.Port);
        for (int key = 0; key < 15; key++)
            Assert.Equal("+OK\n", client.Ask("SET", $"k{key}", s_large));
        await Eventually.Async(() => hosted.Server.Database.Store.Log.HeapSizeBytes < Memory / 2, "most have left");
        Assert.Equal($"${LargeBytes}\n{s_large}\n", client.Ask("GET", "k0"));
    }

    [Fact]
    public async Task A_scan_has_the_whole_of_a_value_that_lies_across_64_MiB()
    {
        const int Count = 10,
            Bytes = 7_400_000;
        await using HostedServer hosted = await HostedServer.StartAsync(silo, "across", 16 * Memory);
        using var client = new RespConnection(hosted.Port);
        for (int key = 0; key < Count; key++)
            Assert.Equal("+OK\n", client.Ask("SET", $"{key}", new((char)('0' + key), Bytes)));
        hosted.Server.EvictAll();
        var log = hosted.Server.Database.Store.Log;
        using ITsavoriteScanIterator record = log.Scan(log.BeginAddress, log.TailAddress);
        for (int key = 0; key < Count; key++)
        {
            Assert.True(record.GetNext());
            Assert.Equal(Bytes, record.ValueSpan.Count((byte)('0' + key)));
        }
    }

    [Fact]
    public async Task Long_keys_leave_the_read_cache_like_short_ones()
    {
        await using HostedServer hosted = await HostedServer.StartAsync(silo, "long keys", Memory);
        using var client = new RespConnection(hosted.Port);
        string[] keys = [.. Enumerable.Range(1000, 200).Select(static key => $"{key}".PadRight(key, 'k'))];
        foreach (string key in keys)
            Assert.Equal("+OK\n", client.Ask("SET", key, key[..4]));
        for (int round = 0; round < 3; round++)
        {
            hosted.Server.EvictAll();
            foreach (string key in keys)
                Assert.Equal($"$4\n{key[..4]}\n", client.Ask("GET", key));
            foreach (string key in keys.Where(key => key.Length % 3 == round))
                Assert.Equal("+OK\n", client.Ask("SET", key, key[..4]));
        }
    }

    [Fact]
    public async Task Long_keys_are_found_after_starts_from_checkpoints()
    {
        string[] keys = [.. Enumerable.Range(1000, 100).Select(static key => $"{key}".PadRight(key, 'k'))];
        for (int start = 0; start < 4; start++)
        {
            await using HostedServer hosted = await HostedServer.StartAsync(silo, "long keys saved", Memory);
            using var client = new RespConnection(hosted.Port);
            foreach (string key in keys)
                Assert.Equal($":{start + 1}\n", client.Ask("INCR", key));
            Assert.Equal("+OK\n", client.Ask("SAVE"));
        }
    }

    [Fact]
    public async Task Watch_sees_clients_from_before_and_after_a_second_database()
    {
        await using HostedServer hosted = await HostedServer.StartAsync(silo, "watch across", Memory);
        using RespConnection early = new(hosted.Port),
            other = new(hosted.Port),
            late = new(hosted.Port);
        Assert.Equal("+PONG\n", early.Ask("PING"));
        Assert.Equal("+OK\n", other.Ask("SELECT", "1"));
        foreach (var (watcher, writer) in ((RespConnection, RespConnection)[])[(early, late), (late, early)])
        {
            watcher.Ask("WATCH", "key");
            writer.Ask("INCR", "key");
            watcher.Ask("MULTI");
            Assert.Equal("*-1\n", watcher.Ask("EXEC"));
        }
    }

    [Fact]
    public async Task A_scan_finds_nothing_of_values_that_were_flushed_before_they_were_saved()
    {
        await using HostedServer hosted = await HostedServer.StartAsync(silo, "flushed unsaved", Memory);
        using var client = new RespConnection(hosted.Port);
        Assert.Equal("+OK\n", client.Ask("SET", "flushed", new('v', 8000)));
        Assert.Equal("+OK\n", client.Ask("FLUSHDB"));
        Assert.Equal("+OK\n", client.Ask("SET", "new", "value"));
        hosted.Server.EvictAll();
        Assert.Equal("*1\n$3\nnew\n", client.Ask("KEYS", "*"));
    }

    [Fact]
    public async Task Keys_are_listed_once_while_their_values_are_replaced()
    {
        await using HostedServer hosted = await HostedServer.StartAsync(silo, "listed", Memory);
        using RespConnection writer = new(hosted.Port),
            reader = new(hosted.Port);
        Write();
        Task writing = Task.Factory.StartNew(
            () =>
            {
                for (int i = 0; i < 5; i++)
                    Write();
            },
            TaskCreationOptions.LongRunning
        );
        do Assert.StartsWith("*8\n", reader.Ask("KEYS", "*"), StringComparison.Ordinal);
        while (!writing.IsCompleted);
        await writing;

        void Write()
        {
            // What a checkpoint has saved isn't changed in place.
            Assert.Equal("+OK\n", writer.Ask("SAVE"));
            for (int key = 0; key < 4; key++)
            {
                Assert.Equal("+OK\n", writer.Ask("SET", $"string{key}", s_large[..600_000]));
                Assert.StartsWith(":", writer.Ask("HSET", $"hash{key}", "field", "value"), StringComparison.Ordinal);
            }
        }
    }

    [Fact]
    public async Task A_scan_finds_each_key_while_they_are_evicted_and_rewritten()
    {
        await using HostedServer hosted = await HostedServer.StartAsync(silo, "paged", Memory);
        using var client = new RespConnection(hosted.Port);
        string[] keys = [.. Enumerable.Range(0, 30_000).Select(static number => $"key:{number}")];
        Assert.Equal("+OK\n", client.Ask(["MSET", .. keys.SelectMany(static key => new[] { key, "1" })]));
        var random = new Random(1);
        HashSet<string> found = [];
        string cursor = "0";
        do
        {
            if (random.Next(10) == 0)
                hosted.Server.EvictAll();
            for (int i = 0; i < 20; i++)
                client.Ask("SET", keys[random.Next(keys.Length)], new string('2', random.Next(200)));
            string[] lines = client.Ask("SCAN", cursor, "COUNT", "500").Split('\n');
            cursor = lines[2];
            found.UnionWith(lines.Where(static line => line.Contains(':')));
        } while (cursor != "0");
        Assert.Equal(keys.Length, found.Count);
        // A step ends also where nothing fits.
        Assert.NotEqual("0", client.Ask("SCAN", "0", "MATCH", "KEY:*").Split('\n')[2]);
    }

    [Theory]
    [InlineData("SCAN 0", "*2\n$1\n0\n*1\n$5\nfirst\n")]
    [InlineData("DBSIZE", ":1\n")]
    public async Task A_scan_waits_for_a_record_that_is_being_written(string command, string reply)
    {
        await using HostedServer hosted = await HostedServer.StartAsync(silo, command, Memory);
        using var client = new RespConnection(hosted.Port);
        Assert.Equal("+OK\n", client.Ask("SET", "first", "of the page"));
        GarnetDatabase database = hosted.Server.Database;
        LightEpoch epoch = Internals.EpochOf(database);
        // A writer is preempted whose value is there before its header.
        epoch.Resume();
        object before = Reflected.Field(epoch, "CurrentEpoch");
        long room = Internals.TakeRoom(database, 1024);
        var value = (nint)Internals.RecordsOf(database.Store.Log)(room + 64).PhysicalAddress;
        Marshal.Copy(Enumerable.Repeat((byte)'h', 512).ToArray(), 0, value, 512);
        client.Send(command.Split(' '));
        bool waits = SpinWait.SpinUntil(
            () => !before.Equals(Reflected.Field(epoch, "CurrentEpoch")),
            Eventually.Patience
        );
        Marshal.Copy(new byte[512], 0, value, 512);
        epoch.Suspend();

        Assert.True(waits);
        Assert.Equal(reply, client.Read());
    }

    [Fact]
    public async Task A_writer_gets_a_new_page_beside_a_value_that_is_larger_than_the_memory()
    {
        await using HostedServer hosted = await HostedServer.StartAsync(silo, "one huge", Memory);
        using var client = new RespConnection(hosted.Port);
        // Two of them have room in a page.
        string wide = new('w', 400_000);
        foreach (string value in (string[])[wide, wide, new('h', Memory / 2), wide])
            Assert.Equal("+OK\n", client.Ask("SET", $"{Guid.NewGuid()}", value));
    }

    [Fact]
    public async Task The_first_record_of_a_page_is_not_saved_before_it_is_written()
    {
        const int Excess = 1 << 30;
        await using HostedServer hosted = await HostedServer.StartAsync(silo, "first of a page", Memory);
        using var client = new RespConnection(hosted.Port);
        var log = hosted.Server.Database.Store.Log;
        string third = new('h', (int)log.PageSizeBytes / 3);
        Assert.Equal("+OK\n", client.Ask("SET", "before", third));
        // What a writer does before he saves the page before.
        Internals.TakeRoom(hosted.Server.Database, 3 * log.PageSizeBytes / 4);
        Assert.Equal("+OK\n", client.Ask("SET", "behind", third[..1000]));
        log.LogSizeTracker.IncrementSize(Excess);
        try
        {
            await Eventually.Async(() => log.HeadAddress > third.Length, "the page before is evicted");
            Assert.InRange(log.ReadOnlyAddress, 0, log.PageSizeBytes + PageHeader.Size);
        }
        finally
        {
            log.LogSizeTracker.IncrementSize(-Excess);
        }
    }

    [Fact]
    public async Task The_log_is_not_cut_within_a_record_that_is_being_written()
    {
        const int RecordBytes = 64_000,
            Excess = 1 << 30;
        await using HostedServer hosted = await HostedServer.StartAsync(silo, "being written", Memory);
        using var client = new RespConnection(hosted.Port);
        Assert.Equal("+OK\n", client.Ask("SET", "first", "of the page"));
        var log = hosted.Server.Database.Store.Log;
        LightEpoch epoch = Internals.EpochOf(hosted.Server.Database);
        // What a writer does before he is preempted.
        epoch.Resume();
        try
        {
            long record = log.TailAddress;
            object before = Reflected.Field(epoch, "CurrentEpoch");
            Internals.TakeRoom(hosted.Server.Database, RecordBytes);
            log.LogSizeTracker.IncrementSize(Excess);
            // Who cuts the log waits for the writers, too, but afterwards.
            Assert.True(
                SpinWait.SpinUntil(
                    () => !before.Equals(Reflected.Field(epoch, "CurrentEpoch")),
                    TimeSpan.FromMinutes(1)
                )
            );
            Assert.InRange(log.ReadOnlyAddress, 0, record);
        }
        finally
        {
            log.LogSizeTracker.IncrementSize(-Excess);
            epoch.Suspend();
        }
    }
}
