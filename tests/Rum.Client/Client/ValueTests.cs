using System.IO.Compression;

namespace Rum.Client.Tests;

/// <summary>The indexer and the stream of a segment.</summary>
public sealed class ValueTests(Silo silo)
{
    [Theory, InlineData(RumPaging.Auto), InlineData(RumPaging.Copy)]
    public async Task The_indexer_loses_no_store_while_its_pages_are_evicted(RumPaging paging)
    {
        await using RumClient client = await silo.ConnectAsync(it => it with { Paging = paging });
        await using RumSegment segment = await client.AllocateAsync(16 << 10);
        // One of the values straddles two pages.
        var array = new RumArray<long>(segment, offset: 4);
        Task evicting = Task.Run(async () =>
        {
            for (int round = 0; round < 100; round++)
                await segment.RefreshAsync();
        });
        await Task.WhenAll(evicting, OnThread(() => Count(0)), OnThread(() => Count(511)), OnThread(() => Count(2000)));

        void Count(int index)
        {
            for (long expected = 0; !evicting.IsCompleted; expected++)
                Assert.Equal(expected, array[index]++);
        }
    }

    [Fact]
    public async Task Stores_end_with_an_exception_when_their_segment_shrinks_or_is_disposed()
    {
        await using RumClient client = await silo.ConnectAsync();
        for (int round = 0; round < 10; round++)
        {
            RumSegment segment = await client.AllocateAsync(8192);
            long beyond = round % 2 == 0 ? 200 : 5000;
            Task cut = OnThread(() => Store(segment, beyond)),
                kept = OnThread(() => Store(segment, 0));
            await Eventually.Async(() => segment.Read<int>(beyond) != 0, "the stores have begun");
            await segment.ResizeAsync(100);
            await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => cut);
            await segment.ResizeAsync(8192);
            Assert.Equal(0, segment.Read<int>(beyond));
            await segment.DisposeAsync();
            await Assert.ThrowsAsync<ObjectDisposedException>(() => kept);
        }

        static void Store(RumSegment segment, long offset)
        {
            while (true)
                segment.Write(offset, 1);
        }
    }

    [Fact]
    public async Task A_stream_holds_a_zip_archive_that_is_larger_than_the_cache()
    {
        await using RumClient client = await silo.ConnectAsync();
        await using Stream stream = (await client.AllocateAsync(8 << 20)).AsStream();
        byte[] data = new byte[6 << 20];
        new Random(1).NextBytes(data);
        using (var archive = new ZipArchive(stream, ZipArchiveMode.Create, leaveOpen: true))
        await using (Stream entry = archive.CreateEntry("data", CompressionLevel.NoCompression).Open())
            await entry.WriteAsync(data);
        stream.SetLength(stream.Position);
        Assert.Equal(-1, stream.ReadByte());
        Assert.Throws<NotSupportedException>(() => stream.WriteByte(1));
        var copy = new MemoryStream();
        using (var archive = new ZipArchive(stream))
            await archive.Entries[0].Open().CopyToAsync(copy);
        Assert.True(data.AsSpan().SequenceEqual(copy.ToArray()));
        Assert.Throws<ObjectDisposedException>(() => stream.ReadByte());
    }

    private static Task OnThread(Action work) => Task.Factory.StartNew(work, TaskCreationOptions.LongRunning);
}
