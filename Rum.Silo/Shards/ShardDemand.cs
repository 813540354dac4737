using Rum.Core;

namespace Rum.Silo.StateMachine;

/// <summary>Counts the extents in each shard by the copies that their segments want. Not stored.</summary>
internal sealed class ShardDemand(int ringShards)
{
    // Each block makes every view longer. Beyond this, segments that differ share one.
    private const int SeparateBlocksMax = 8;

    private readonly Dictionary<int, Block> _blocks = [];

    public void Add(int shard, SegmentRecord segment, long extents)
    {
        if (!_blocks.TryGetValue(shard / ringShards, out Block? block))
            _blocks[shard / ringShards] = block = new Block(ringShards);
        block.OfShard(shard % ringShards)[segment.Copies - 1] += extents;
        block.OfKind(segment.FollowsCluster)[segment.Copies - 1] += extents;
    }

    /// <summary>The most copies that an extent in the shard wants; 0 if it is empty.</summary>
    public int CopiesOf(int shard) =>
        _blocks.TryGetValue(shard / ringShards, out Block? block)
            ? block.OfShard(shard % ringShards).LastIndexOfAnyExcept(0) + 1
            : 0;

    /// <summary>
    /// The block for a new segment, or -1 for a new one. It holds only what is like the segment if that can be had, so
    /// that neither gets copies for the other's sake.
    /// </summary>
    public int FindBlock(IReadOnlyList<ShardBlock> blocks, ShardBlock wanted, SegmentRecord segment)
    {
        (int Number, (bool Fits, bool IsPure, bool IsUsed) Rank) best = (-1, default);
        for (int number = 0; number < blocks.Count; number++)
        {
            if (blocks[number].Racks != wanted.Racks || blocks[number].Copies < wanted.Copies)
                continue;
            (long alike, long others) = Compare(number, segment);
            (bool, bool, bool) rank = (blocks[number] == wanted, others == 0, alike > 0);
            if (best.Number < 0 || rank.CompareTo(best.Rank) > 0)
                best = (number, rank);
        }
        int blocksMax = (ushort.MaxValue + 1) / ringShards;
        bool adds = best.Rank.Fits
            ? !best.Rank.IsPure && blocks.Count < Math.Min(SeparateBlocksMax, blocksMax / 2)
            : blocks.Count < Math.Min(2 * SeparateBlocksMax, blocksMax);
        return adds ? -1 : best.Number;
    }

    /// <summary>Whether an extent that follows the cluster has fewer copies than this.</summary>
    public bool AnyFollowerBelow(int copies) =>
        _blocks.Values.Any(it => it.OfKind(true).AsSpan(0, copies - 1).ContainsAnyExcept(0));

    // The extents in a block whose copies change together with a segment's, and all others.
    private (long Alike, long Others) Compare(int block, SegmentRecord segment)
    {
        if (!_blocks.TryGetValue(block, out Block? counts))
            return default;
        long alike = counts.OfKind(segment.FollowsCluster)[segment.Copies - 1];
        return (alike, counts.OfKind(true).Sum() + counts.OfKind(false).Sum() - alike);
    }

    private sealed class Block(int shards)
    {
        private readonly long[] _byShard = new long[shards * SiloSet.Max],
            _following = new long[SiloSet.Max],
            _fixed = new long[SiloSet.Max];

        public Span<long> OfShard(int index) => _byShard.AsSpan(index * SiloSet.Max, SiloSet.Max);

        public long[] OfKind(bool followsCluster) => followsCluster ? _following : _fixed;
    }
}
