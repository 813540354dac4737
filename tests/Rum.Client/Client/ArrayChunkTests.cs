namespace Rum.Client.Tests;

public sealed class ArrayChunkTests(Silo silo)
{
    [Fact]
    public async Task Chunks_cover_an_unaligned_array_that_is_larger_than_the_cache()
    {
        await using RumClient client = await silo.ConnectAsync();
        var array = new RumArray<(int, int, int)>(await client.AllocateAsync(12 << 20), offset: 100);
        int next = 0;
        foreach (RumChunk<(int, int, int)> chunk in array.Chunks())
        foreach (ref (int, int, int) value in chunk.Span)
            value = (next, 1, next++);
        Assert.Equal((next - 1, 1, next - 1), array[array.Length - 1]);
        next = 0;
        await foreach (RumChunk<(int, int, int)> chunk in array.ChunksAsync())
        {
            Assert.Equal(next, chunk.Index);
            Assert.True(chunk.Memory.ToArray().All(value => value == (next, 1, next++)));
        }
        Assert.Equal(array.Length, next);
        Assert.Throws<ObjectDisposedException>(() => array.Chunks().First().Span.Length);
        Assert.Equal(0, client.GetStatistics().PinnedBytes);
    }

    [Fact]
    public async Task A_repeated_walk_is_fetched_ahead_and_keeps_a_part_of_the_array_local()
    {
        const int Pages = 16_384;
        await using RumClient client = await silo.ConnectAsync(static it => it with { CacheBytes = Pages * 2048 });
        var array = new RumArray<byte>(await client.AllocateAsync(Pages * 4096));
        foreach (RumChunk<byte> chunk in array.Chunks())
            chunk.Span.Fill(1);
        RumStatistics before = client.GetStatistics();
        for (int pass = 0; pass < 3; pass++)
        {
            before = client.GetStatistics();
            Assert.DoesNotContain(array.Chunks(), static chunk => chunk.Span.ContainsAnyExcept((byte)1));
        }
        RumStatistics after = client.GetStatistics();
        Assert.InRange(after.PagesFetched - before.PagesFetched, Pages / 2, Pages * 4 / 5);
        Assert.InRange(after.PagesPrefetched - before.PagesPrefetched, Pages * 2 / 5, Pages);
    }

    [Fact]
    public async Task Fills_and_overlapping_copies_act_as_on_a_span_across_index_2_to_the_31()
    {
        await using RumClient client = await silo.ConnectAsync();
        byte[] model = new byte[600_000];
        var whole = new RumArray<byte>(await client.AllocateAsync(3L << 30, new RumAllocation { Sparse = true }));
        RumArray<byte> array = whole.Slice(int.MaxValue - 200_000, model.Length);
        var random = new Random(1);
        for (int round = 0; round < 20; round++)
        {
            (int from, int to, int count) = (random.Next(300_000), random.Next(300_000), random.Next(300_000));
            array.Slice(to, count / 8).Fill((byte)round);
            model.AsSpan(to, count / 8).Fill((byte)round);
            array.Slice(to, count).CopyTo(array.Slice(from, count));
            model.AsSpan(to, count).CopyTo(model.AsSpan(from));
        }
        Assert.Throws<ArgumentOutOfRangeException>(() => array.CopyTo(array.Slice(1, 1)));
        Assert.Empty(array.Slice(model.Length, 0).Chunks());
        byte[] values = [.. array];
        Assert.Equal(model, values);
    }
}
