using System.Runtime.InteropServices;
using Rum.Core;
using Rum.KeyValue.Devices;
using Rum.KeyValue.Engine;
using Tsavorite.core;

namespace Rum.Tests;

/// <summary>What the engine needs of its devices without saying so.</summary>
[Collection("session of the test process")]
public sealed class DeviceTests(SharedSilo silo)
{
    [Theory]
    [InlineData("SET", "SET behind short", "+OK\n", "STRLEN", ":5\n")]
    [InlineData("SET", "APPEND behind !", ":6291457\n", "STRLEN", ":6291457\n")]
    [InlineData("SADD", "SADD behind second", ":1\n", "SCARD", ":2\n")]
    public async Task A_writer_that_has_its_key_locked_frees_nothing_that_is_being_saved(
        string create,
        string change,
        string reply,
        string measure,
        string length
    )
    {
        const int BucketBytes = 64,
            LockAt = 56;
        await using HostedServer hosted = await HostedServer.StartAsync(silo, $"locked {change}", 256 << 20);
        using var client = new RespConnection(hosted.Port);
        // More than the engine gathers for one write.
        string large = new('1', 6 << 20);
        Assert.Equal("+OK\n", client.Ask("SET", "before", large));
        Assert.DoesNotContain("-", client.Ask(create, "behind", large));
        long bucket = new IndexBuckets(hosted.Server.Database).Of("behind"u8);
        nint word = Internals.IndexOf(hosted.Server.Database).Buckets + (nint)(bucket * BucketBytes) + LockAt;
        Marshal.WriteInt64(word, long.MinValue);
        Task<string>? asking = null;
        Internals.ObjectsOf(hosted.Server.Database).BeforeWrite = (_, _, _) =>
        {
            if (asking is not null)
                return;
            Marshal.WriteInt64(word, 0);
            // The client has a second in which to overtake the flush.
            (asking = Task.Run(() => client.Ask(change.Split(' ')))).Wait(TimeSpan.FromSeconds(1));
        };
        var log = hosted.Server.Database.Store.Log;
        log.Flush(wait: true);

        Assert.Equal(reply, await asking!);
        Assert.Equal(length, client.Ask(measure, "behind"));
        Assert.StartsWith("*2\n", client.Ask("KEYS", "*"), StringComparison.Ordinal);
        await Eventually.Async(() => log.HeapSizeBytes < 2 * large.Length, "their memory is freed");
    }

    [Theory]
    [InlineData("DEL behind", ":1\n", ":0\n")]
    [InlineData("SET behind short KEEPTTL", "+OK\n", ":5\n")]
    public async Task A_large_value_is_not_freed_while_it_is_saved(string command, string reply, string length)
    {
        await using HostedServer hosted = await HostedServer.StartAsync(silo, command, 256 << 20);
        using var client = new RespConnection(hosted.Port);
        string large = new('1', 6 << 20);
        Assert.Equal("+OK\n", client.Ask("SET", "before", large));
        Assert.Equal("+OK\n", client.Ask("SET", "behind", large));
        SiloDevice objects = Internals.ObjectsOf(hosted.Server.Database);
        Task<string>? asking = null;
        objects.BeforeWrite = (_, _, _) =>
        {
            // The client has a second in which to overtake the flush.
            if (asking is null)
                (asking = Task.Run(() => client.Ask(command.Split(' ')))).Wait(TimeSpan.FromSeconds(1));
        };
        hosted.Server.EvictAll();

        Assert.Equal(reply, await asking!);
        Assert.Equal(length, client.Ask("STRLEN", "behind"));
    }

    [Fact]
    public async Task A_flush_frees_no_page_while_a_part_of_it_is_written()
    {
        await using HostedServer hosted = await HostedServer.StartAsync(silo, "part of a page", 32 << 20);
        using var client = new RespConnection(hosted.Port);
        var log = hosted.Server.Database.Store.Log;
        long first = Write("first"),
            second = Write("second"),
            third = Write("third");
        using IDevice beside = hosted.Store.Create("beside").Get(new FileDescriptor("", "hlog"));
        byte[] page = GC.AllocateArray<byte>(Layout.PageSize, pinned: true);
        var judged = new TaskCompletionSource();
        // The flush has time to overtake each write: the one before it keeps the thread that ends them all.
        Internals.DeviceOf(hosted.Server.Database).BeforeWrite += (_, _, _) =>
            beside.WriteAsync(Start(page), 0, 0, Layout.PageSize, (_, _, _, _) => judged.Task.Wait(500), page);

        log.ShiftReadOnlyAddress(first, wait: false);
        client.Send("FLUSHDB");
        await Eventually.Async(() => log.TailAddress > third, "the flush has ended the page");
        // As the trimmer, which goes on beside it.
        log.ShiftReadOnlyAddress(second, wait: false);

        Assert.Equal("+OK\n", client.Read());
        Assert.True(hosted.Store.OrderOfLogs.IsIdle);
        judged.SetResult();

        long Write(string key)
        {
            Assert.Equal("+OK\n", client.Ask("SET", key, "value"));
            return log.TailAddress;
        }
    }

    [Fact]
    public async Task A_server_ends_after_the_writes_that_read_from_its_pages()
    {
        HostedServer hosted = await HostedServer.StartAsync(silo, "ending", 1 << 30);
        using var client = new RespConnection(hosted.Port);
        string value = new('1', 400_000);
        for (int key = 0; key < 300; key++)
            Assert.Equal("+OK\n", client.Ask("SET", $"{key}", value));
        await hosted.Server.CommitAsync();
        var log = hosted.Server.Database.Store.Log;
        log.Flush(wait: false);
        await hosted.DisposeAsync();
        Assert.InRange(hosted.Store.Counters.BytesWritten, 2 * 300 * value.Length, long.MaxValue);
    }

    [Fact]
    public async Task A_server_ends_after_the_calls_and_the_count_that_read_its_pages()
    {
        HostedServer hosted = await HostedServer.StartAsync(silo, "ending in use", 256 << 20);
        using var client = new RespConnection(hosted.Port);
        string value = new('1', 100);
        foreach (int[] keys in Enumerable.Range(0, 200_000).Chunk(1000))
            client.Ask(["MSET", .. keys.SelectMany(key => new[] { $"{key}", value })]);
        var scans = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task scanning = Task.Run(
            () =>
            {
                for (long cursor = 0; ; scans.TrySetResult())
                    cursor = hosted.Server.Scan(cursor, 10_000, static (_, _, _) => true);
            },
            TestContext.Current.CancellationToken
        );
        await scans.Task;
        client.Ask("DBSIZE");

        await hosted.DisposeAsync();

        await Assert.ThrowsAsync<ObjectDisposedException>(() => scanning);
        Assert.Throws<ObjectDisposedException>(() => hosted.Server.Run(static _ => 0));
    }

    [Fact]
    public async Task A_read_of_the_last_page_has_nothing_of_a_former_life_or_of_a_later_write()
    {
        await using HostedServer hosted = await HostedServer.StartAsync(silo, "last page", 32 << 20);
        using var log = (SiloDevice)hosted.Store.Create("beside").Get(new FileDescriptor("", "hlog"));
        byte[] ones = GC.AllocateArray<byte>(4 << 20, pinned: true),
            read = GC.AllocateArray<byte>(ones.Length, pinned: true);
        Array.Fill(ones, (byte)1);
        await log.File.WriteAsync(0, ones, TestContext.Current.CancellationToken);
        log.LogEnd = Layout.PageSize;

        using var ended = new CountdownEvent(2);
        log.ReadAsync(0, 0, Start(read), (uint)read.Length, (_, _, _, _) => ended.Signal(), read);
        log.WriteAsync(Start(ones), 0, Layout.PageSize, Layout.PageSize, (_, _, _, _) => ended.Signal(), ones);
        ended.Wait(TestContext.Current.CancellationToken);
        Assert.Equal(Layout.PageSize, read.AsSpan().Count((byte)1));
    }

    [Theory]
    [InlineData("hlog_objs", "hlog")]
    [InlineData("aof.log", null)]
    public async Task A_write_of_a_log_ends_after_those_before_it(string first, string? second)
    {
        await using HostedServer hosted = await HostedServer.StartAsync(silo, $"order of {first}", 32 << 20);
        INamedDeviceFactory folder = hosted.Store.Create("beside");
        using var earlier = (SiloDevice)folder.Get(new FileDescriptor("", first));
        using IDevice? other = second is null ? null : folder.Get(new FileDescriptor("", second));
        byte[] bytes = GC.AllocateArray<byte>(32 << 20, pinned: true),
            read = new byte[bytes.Length];
        new Random(1).NextBytes(bytes);

        Task<long> large = WriteAsync(earlier, 0, bytes.Length);
        long seen = await WriteAsync(other ?? earlier, bytes.Length, Layout.PageSize);
        await large;
        Assert.InRange(seen, bytes.Length, long.MaxValue);
        await earlier.File.ReadAsync(0, read, TestContext.Current.CancellationToken);
        Assert.True(bytes.AsSpan().SequenceEqual(read));

        // How many bytes are written when it ends.
        Task<long> WriteAsync(IDevice device, int offset, int length)
        {
            var ended = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
            device.WriteAsync(
                Start(bytes),
                0,
                (ulong)offset,
                (uint)length,
                (_, _, _, _) => ended.SetResult(hosted.Store.Counters.BytesWritten),
                bytes
            );
            return ended.Task;
        }
    }

    private static nint Start(byte[] pinned) => Marshal.UnsafeAddrOfPinnedArrayElement(pinned, 0);
}
