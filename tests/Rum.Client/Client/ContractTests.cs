using System.Buffers;

namespace Rum.Client.Tests;

/// <summary>The public types keep the promises of their interfaces and namesakes.</summary>
public sealed class ContractTests(Silo silo)
{
    private const int Page = 4096;

    [Fact]
    public async Task An_array_is_used_while_other_threads_resize_its_segment()
    {
        await using RumClient client = await silo.ConnectAsync();
        await using RumSegment segment = await client.AllocateAsync(8 << 20);
        var array = new RumArray<long>(segment);
        Task resizing = Task.WhenAll(Enumerable.Range(1, 2).Select(id => Task.Run(() => ResizeAsync(id))));
        await Task.WhenAll(Enumerable.Range(0, 3).Select(id => Task.Run(() => UseAsync(id))).Append(resizing));
        Assert.Equal(0, client.GetStatistics().PinnedBytes);

        async Task ResizeAsync(int id)
        {
            for (int i = 0; i < Soak.Or(20, 2_000); i++)
                await segment.ResizeAsync((8 << 20) + i % 2 * id * 100_000);
        }

        async Task UseAsync(int id)
        {
            var random = new Random(id);
            long[] read = new long[1];
            for (long value = 1; !resizing.IsCompleted; value++)
            {
                long index = random.NextInt64(array.Length / 3) * 3 + id;
                array[index] = value;
                await array.ReadAsync(index, read);
                using RumPin pin = await segment.PinAsync(index * 8, 8);
                Assert.Equal((value, value), (read[0], BitConverter.ToInt64(pin.GetSpan())));
                if (value % 64 == 0)
                    await segment.FlushAsync();
            }
        }
    }

    [Fact]
    public async Task A_resize_voids_only_the_pins_that_it_cuts()
    {
        await using RumClient client = await silo.ConnectAsync();
        await using RumSegment segment = await client.AllocateAsync(8 * Page);
        using (RumPin kept = await segment.PinAsync(0, Page))
        using (RumPin cut = await segment.PinAsync(Page, Page))
        {
            await Assert.ThrowsAsync<OutOfRemoteMemoryException>(async () => await segment.ResizeAsync(8L << 30));
            cut.GetSpan()[0] = 1;
            await segment.ResizeAsync(Page + 1);
            await segment.ResizeAsync(8 * Page);
            kept.GetSpan()[0] = 2;
            Assert.Throws<ObjectDisposedException>(() => cut.GetSpan().Length);
        }
        Assert.Equal((2, 1), (segment.Read<byte>(0), segment.Read<byte>(Page)));
        Assert.Equal(0, client.GetStatistics().PinnedBytes);
    }

    [Fact]
    public async Task A_memory_handle_keeps_its_pages_after_the_pin_is_disposed()
    {
        await using RumClient client = await silo.ConnectAsync();
        await using RumSegment segment = await client.AllocateAsync(Page);
        RumPin pin = await segment.PinAsync(0, Page);
        MemoryHandle handle = pin.Memory.Pin();
        pin.Dispose();
        Assert.Throws<ObjectDisposedException>(() => pin.Pin());
        Assert.Equal(Page, client.GetStatistics().PinnedBytes);
        handle.Dispose();
        Assert.Equal(0, client.GetStatistics().PinnedBytes);
    }

    [Fact]
    public async Task A_buffer_that_throws_does_not_keep_a_segment_or_a_file_from_closing()
    {
        RumClient client = await silo.ConnectAsync();
        RumSegment segment = await client.AllocateAsync(Page);
        RumFile file = await (await client.OpenDirectoryAsync("contracts")).OpenFileAsync("buffer");
        Memory<byte> disposed;
        using (RumPin pin = await segment.PinAsync(0, Page))
            disposed = pin.Memory;
        await Assert.ThrowsAsync<ObjectDisposedException>(async () => await segment.ReadAsync(0, disposed));
        await Assert.ThrowsAsync<ObjectDisposedException>(async () => await segment.WriteAsync(0, disposed));
        await Assert.ThrowsAsync<ObjectDisposedException>(async () => await file.ReadAsync(0, disposed));
        await client.DisposeAsync().AsTask().WaitAsync(Eventually.Patience);
        Assert.Throws<ObjectDisposedException>(() => file.Length);
        await file.DisposeAsync().AsTask().WaitAsync(Eventually.Patience);
    }

    [Fact]
    public async Task Disposing_a_client_closes_what_other_threads_open_resize_and_dispose()
    {
        // It keeps the session, so that a handle that was missed would still work.
        await using RumClient other = await silo.ConnectAsync();
        for (int round = 0; round < Soak.Or(10, 500); round++)
        {
            RumClient client = await silo.ConnectAsync();
            RumSegment segment = await client.AllocateAsync(2 * Page);
            Task<RumSegment> late = client.AllocateAsync(Page).AsTask();
            Task racing = Task.WhenAll(
                late,
                Task.Run(() => segment.ResizeAsync(Page).AsTask()),
                Task.Run(() => segment.DisposeAsync().AsTask()),
                Task.Run(() => client.DisposeAsync().AsTask())
            );
            await client.DisposeAsync().AsTask().WaitAsync(Eventually.Patience);
            Assert.Throws<ObjectDisposedException>(() => segment.Read<int>(0));
            await racing
                .WaitAsync(Eventually.Patience)
                .ConfigureAwait(
                    ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
                );
            Assert.True(racing.IsCompleted);
            Assert.All(racing.Exception?.InnerExceptions ?? [], e => Assert.IsType<ObjectDisposedException>(e));
            await Assert.ThrowsAsync<ObjectDisposedException>(async () => (await late).Read<int>(0));
        }
    }

    [Fact]
    public async Task A_reader_cannot_discard_what_its_process_writes()
    {
        await using RumClient client = await silo.ConnectAsync();
        await using (RumSegment writer = await client.AllocateAsync(Page, RumAllocation.Named("contracts")))
        await using (RumSegment reader = await client.OpenAsync("contracts", RumAccess.Read))
        {
            writer.Write(0, 5);
            await Assert.ThrowsAsync<SegmentReadOnlyException>(async () => await reader.DiscardAsync(0, Page));
            Assert.Equal(5, reader.Read<int>(0));
        }
        Assert.True(await client.DeleteAsync("contracts"));
    }

    [Fact]
    public async Task Wrong_arguments_are_refused()
    {
        await using RumClient client = await silo.ConnectAsync();
        RumSegment segment = await client.AllocateAsync(Page);
        Assert.Throws<ArgumentNullException>("segment", () => new RumArray<long>(null!));
        Assert.Throws<ArgumentOutOfRangeException>("offset", () => new RumArray<long>(segment, Page + 1));
        Assert.Throws<ArgumentOutOfRangeException>("offset", () => new RumArray<long>(segment, long.MinValue));
        Assert.Throws<ArgumentOutOfRangeException>("length", () => new RumArray<long>(segment, 0, long.MaxValue));
        var array = new RumArray<long>(segment);
        Assert.Throws<ArgumentOutOfRangeException>(() => array[1L << 61]);
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(async () => await array.PrefetchAsync(1, long.MaxValue));
        await Assert.ThrowsAsync<ArgumentException>(async () => await client.AllocateAsync(1, new() { Copies = -1 }));
        await segment.DisposeAsync();
        Assert.Throws<ObjectDisposedException>(() => array[0]);
        await Assert.ThrowsAsync<ObjectDisposedException>(async () => await array.PrefetchAsync(0, 0));
        Assert.Throws<ObjectDisposedException>(() => new RumArray<long>(segment));
    }

    [Fact]
    public void Allocations_are_equal_by_their_values()
    {
        HashSet<RumAllocation> distinct =
        [
            default,
            new() { Silos = [] },
            new() { Silos = [1, 2] },
            new() { Silos = [1, 2] },
            new() { Silos = [1, 3] },
            new() { Silo = 1 },
            new() { Sparse = true },
            new() { Copies = 2 },
            new() { AcrossRacks = false },
            RumAllocation.Named("a"),
        ];
        Assert.Equal(8, distinct.Count);
    }

    [Fact]
    public async Task The_cluster_knows_a_dictionary_and_a_clone_by_name()
    {
        await using RumClient client = await silo.ConnectAsync();
        string name = $"{Guid.NewGuid():N}";
        await (await RumDictionary<int, int>.OpenOrCreateAsync(client, name)).DisposeAsync();
        await using RumSegment segment = await client.OpenAsync(name),
            clone = await segment.CloneAsync($"{name} \u00e9"),
            unlisted = await segment.CloneAsync(name.PadRight(100_000));
        Assert.Equivalent(new { Name = name, Kind = "dictionary" }, await silo.ShowAsync(name));
        Assert.Equal($"{name} \u00e9", (await silo.ShowAsync($"{clone.Key}")).Name);
        Assert.Null((await silo.ShowAsync($"{unlisted.Key}")).Name);
    }

    [Fact]
    public async Task GetOrAlloc_keeps_the_contents_and_refuses_a_shorter_segment()
    {
        await using RumClient client = await silo.ConnectAsync();
        string name = $"kept {Guid.NewGuid()}";
        nint[] racers = await Task.WhenAll(
            Enumerable.Range(0, 8).Select(_ => Task.Run(() => RumMemory.GetOrAlloc(Page, name)))
        );
        RumMemory.Span(Assert.Single(racers.Distinct()), 1)[0] = 42;
        Array.ForEach(racers, RumMemory.Close);
        Assert.Throws<SegmentExistsException>(() => RumMemory.GetOrAlloc(Page + 1, name));
        nint again = RumMemory.GetOrAlloc(1, name);
        Assert.Equal(42, RumMemory.Span(again, 1)[0]);
        RumMemory.Free(again);
    }

    [Fact]
    public async Task Errors_give_the_name_of_a_segment()
    {
        await using RumClient client = await silo.ConnectAsync();
        string name = $"named {Guid.NewGuid()}";
        RumException absent = await Assert.ThrowsAsync<SegmentNotFoundException>(async () =>
            await client.OpenAsync(name)
        );
        Assert.Contains("rum segment list", absent.Message);
        await using RumSegment segment = await client.AllocateAsync(1, RumAllocation.Named(name));
        RumException exists = await Assert.ThrowsAsync<SegmentExistsException>(async () =>
            await client.AllocateAsync(1, RumAllocation.Named(name))
        );
        RumException busy = await Assert.ThrowsAsync<SegmentBusyException>(async () => await client.DeleteAsync(name));
        Assert.All([absent, exists, busy], it => Assert.StartsWith($"Segment '{name}': ", it.Message));
        Assert.EndsWith("Dispose it first.", busy.Message);
    }

    [Fact]
    public async Task Resident_reads_and_lookups_allocate_nothing()
    {
        await using RumClient client = await silo.ConnectAsync();
        await using RumSegment segment = await client.AllocateAsync(Page);
        await using var table = await RumDictionary<int, int>.CreateAsync(client);
        byte[] buffer = new byte[8];
        table[1] = 1;
        // A store ends a moment before the pager records its page as resident.
        using RumPin pin = await segment.PinAsync(0, Page);
        long allocated = 0;
        for (int round = 0; round < 2; round++)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            segment.Write(0, table[1]);
            bool completed = segment.ReadAsync(0, buffer).IsCompletedSuccessfully && segment.Read<int>(0) == 1;
            allocated = GC.GetAllocatedBytesForCurrentThread() - before;
            Assert.True(completed);
        }
        Assert.Equal(0, allocated);
    }
}
