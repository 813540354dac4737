using Rum.Core;

namespace Rum.Client.Tests;

/// <summary>What a reader sees of a segment that another process writes.</summary>
public sealed class RefreshTests(Silo silo) : IDisposable
{
    private const int Bytes = 256 << 10;

    private readonly string _name = $"versions {Guid.NewGuid()}";
    private Child? _writer;

    private Child Writer => _writer ??= Start("versions", _name);

    [Fact]
    public async Task A_refresh_reaches_the_pages_that_other_threads_are_using()
    {
        await using RumClient client = await silo.ConnectAsync();
        await WriteAsync(1, Bytes);
        RumSegment reader = await client.OpenAsync(_name, RumAccess.Read);
        int refreshed = 1;
        using var stop = new CancellationTokenSource();
        Task[] users = [.. Enumerable.Range(0, 6).Select(user => Task.Run(() => UseAsync(user % 3)))];
        for (int version = 2; version < 20; version++)
        {
            int bytes = Bytes + version % 4 * 100_001;
            await WriteAsync(version, bytes);
            await reader.RefreshAsync();
            Volatile.Write(ref refreshed, version);
            AssertIs(version, bytes, reader);
        }
        await stop.CancelAsync();
        await Task.WhenAll(users);

        async Task UseAsync(int way)
        {
            for (byte[] read = new byte[Bytes]; !stop.IsCancellationRequested; await Task.Yield())
            {
                byte least = (byte)Volatile.Read(ref refreshed);
                if (way == 0)
                    reader.Read(0, read);
                else if (way == 1)
                    await reader.ReadAsync(0, read);
                else
                    using (RumPin pin = await reader.PinAsync(0, Bytes))
                        pin.Memory.CopyTo(read);
                Assert.False(read.AsSpan().ContainsAnyExceptInRange(least, byte.MaxValue));
            }
        }
    }

    [Fact]
    public async Task A_second_open_and_RumMemory_see_the_last_flush_and_its_length()
    {
        await using RumClient client = await silo.ConnectAsync();
        await WriteAsync(1, Bytes);
        RumSegment first = await client.OpenAsync(_name, RumAccess.Read);
        foreach ((int version, int bytes) in new[] { (2, 3 * Bytes), (3, 100), (4, 2 * Bytes) })
        {
            await WriteAsync(version, bytes);
            await using RumSegment second = await client.OpenAsync(_name, RumAccess.Read);
            AssertIs(version, bytes, second);
            AssertIs(version, bytes, first);
        }
        nint address = RumMemory.Get(SegmentKey.FromName(_name), RumAccess.Read);
        await WriteAsync(5, 4 * Bytes);
        Assert.Equal(4 * Bytes, RumMemory.Refresh(address));
        Assert.Equal(4 * Bytes, RumMemory.Span(address, 4 * Bytes).Count((byte)5));
    }

    [Fact]
    public async Task A_pin_fails_a_refresh_but_neither_reads_nor_the_open_of_an_unchanged_segment()
    {
        await using RumClient client = await silo.ConnectAsync();
        await WriteAsync(1, Bytes, " close");
        RumSegment first = await client.OpenAsync(_name, RumAccess.Read);
        RumPin pin = await first.PinAsync(0, 1);
        RumSegment second = await client.OpenAsync(_name, RumAccess.Read);
        Task refresh = second.RefreshAsync().AsTask();
        AssertIs(1, Bytes, second);
        Assert.Contains("pinned", (await Assert.ThrowsAsync<SegmentBusyException>(() => refresh)).Message);
        AssertIs(1, Bytes, second);
        await first.DisposeAsync();
        pin.Dispose();

        using Child next = Start("versions", _name);
        next.Say($"2 {Bytes} close");
        Assert.Equal(0, await next.EndAsync());
        AssertIs(2, Bytes, await client.OpenAsync(_name, RumAccess.Read));
    }

    [Fact]
    public async Task A_second_open_of_a_dictionary_sees_the_last_flush()
    {
        await using RumClient client = await silo.ConnectAsync();
        using Child writer = Start("write-ledger", _name);
        await writer.SaysAsync("flushed 1.");
        RumDictionary<int, string> first;
        using (writer.Stall())
            first = await RumDictionary<int, string>.OpenAsync(client, _name, RumAccess.Read);
        int later = int.Parse(first[0], null) + 1;
        await writer.SaysAsync($"flushed {later}.");
        await writer.KillAsync();
        var second = await RumDictionary<int, string>.OpenAsync(client, _name, RumAccess.Read);
        Assert.InRange(int.Parse(second[0], null), later, int.MaxValue);
    }

    [Fact]
    public async Task An_exit_that_gives_up_names_the_segment_and_fails()
    {
        Needs.Userfaultfd();
        var settings = new Dictionary<string, string>
        {
            ["RUM_MACHINES"] = silo.Machines,
            ["RUM_LEASE"] = "60",
            ["RUM_FAULT_TIMEOUT"] = "8",
        };
        _writer = new(settings, "versions", _name);
        await WriteAsync(1, Bytes, " unflushed");
        using (silo.Stall())
            Assert.Equal(1, await Writer.EndAsync());
        Assert.Contains($"'{_name}' could not be flushed at exit", Writer.Said);
    }

    public void Dispose() => _writer?.Dispose();

    private static void AssertIs(int version, int bytes, RumSegment segment)
    {
        byte[] read = new byte[segment.Length];
        segment.Read(0, read);
        Assert.Equal((bytes, bytes), (read.Length, read.AsSpan().Count((byte)version)));
    }

    private Child Start(params string[] arguments) =>
        new(new Dictionary<string, string> { ["RUM_MACHINES"] = silo.Machines, ["RUM_LEASE"] = "60" }, arguments);

    private Task WriteAsync(int version, int bytes, string ending = "")
    {
        Writer.Say($"{version} {bytes}{ending}");
        return Writer.SaysAsync($"version {version}.");
    }
}
