using System.Collections;

namespace Rum.Core.Council;

/// <summary>The shards of a view. Immutable; a later view shares the chunks in which nothing has changed.</summary>
internal sealed class ShardViews : IReadOnlyList<ShardView>
{
    private const int ChunkSize = 64;

    private readonly ShardView[][] _chunks;

    private ShardViews(ShardView[][] chunks, int count) => (_chunks, Count) = (chunks, count);

    public int Count { get; }

    public ShardView this[int index] => _chunks[index / ChunkSize][index % ChunkSize];

    public static ShardViews Of(IReadOnlyList<ShardView> shards) =>
        shards as ShardViews ?? new([.. shards.Chunk(ChunkSize)], shards.Count);

    /// <summary>A list that is at least as long. The changes must include every shard that is added.</summary>
    public ShardViews With(int count, IEnumerable<(ushort Number, ShardView Shard)> changes)
    {
        var chunks = new ShardView[(count + ChunkSize - 1) / ChunkSize][];
        _chunks.CopyTo(chunks, 0);
        foreach ((ushort number, ShardView shard) in changes)
        {
            int at = number / ChunkSize;
            if (chunks[at] == ChunkAt(at))
            {
                chunks[at] = new ShardView[Math.Min(ChunkSize, count - (at * ChunkSize))];
                ChunkAt(at)?.CopyTo(chunks[at], 0);
            }
            chunks[at][number % ChunkSize] = shard;
        }
        return new ShardViews(chunks, count);
    }

    /// <summary>The shards that may differ from those of an earlier list, ascending.</summary>
    public IEnumerable<int> NotSharedWith(ShardViews earlier) =>
        Enumerable
            .Range(0, _chunks.Length)
            .Where(at => _chunks[at] != earlier.ChunkAt(at))
            .SelectMany(at => Enumerable.Range(at * ChunkSize, _chunks[at].Length));

    public IEnumerator<ShardView> GetEnumerator() => _chunks.SelectMany(static it => it).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private ShardView[]? ChunkAt(int at) => at < _chunks.Length ? _chunks[at] : null;
}
