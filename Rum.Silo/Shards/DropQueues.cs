using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Wire;

namespace Rum.Silo.StateMachine;

/// <summary>What each silo is still to drop, in order. The bytes stay charged until the silo has confirmed.</summary>
internal sealed class DropQueues(DecreeCounter decrees, SiloTable silos)
{
    /// <summary>The most drops in one answer.</summary>
    public const int DropsMax = 1024;

    // Shards that a silo is still to drop; follows from its drops.
    private readonly HashSet<(ushort Silo, int Shard)> _shardDrops = [];

    // The queued page ranges of segments that are not freed, by sequence; follows from the drops too.
    private readonly Dictionary<SegmentId, Dictionary<ulong, Drop>> _rangeDrops = [];
    private ulong _nextDrop = 1;

    public void DropPages(SiloRecord silo, SegmentId segment, long firstPage, long pageCount, bool freed, long bytes)
    {
        silo.ToDrop += bytes;
        silo.Drops.Add(new Drop(_nextDrop++, segment, firstPage, pageCount, freed, bytes));
        Index(silo, silo.Drops[^1]);
    }

    public void DropShard(SiloRecord silo, int index, long bytes, bool mayReturn = false)
    {
        silo.ToDrop += bytes;
        silo.Drops.Add(
            Drop.OfShard(_nextDrop++, new ShardId((ushort)index), bytes) with
            {
                PageCount = mayReturn ? 1 : 0,
            }
        );
        Index(silo, silo.Drops[^1]);
    }

    /// <summary>A silo has carried out its drops up to a sequence number; false: that is no news.</summary>
    public bool Confirm(SiloRecord silo, ulong upTo)
    {
        int count = 0;
        for (; count < silo.Drops.Count && silo.Drops[count].Sequence <= upTo; count++)
        {
            Drop drop = silo.Drops[count];
            silo.ToDrop -= drop.Bytes;
            silo.Charged -= drop.Bytes;
            Unindex(silo, drop);
        }
        silo.Drops.RemoveRange(0, count);
        Invariant.Check(silo.ToDrop >= 0 && silo.Charged >= silo.ToDrop);
        return count > 0;
    }

    public void Forget(SiloRecord silo)
    {
        silo.ToDrop = 0;
        foreach (Drop drop in silo.Drops)
            Unindex(silo, drop);
        silo.Drops.Clear();
    }

    /// <summary>
    /// Whether a drop of these pages still waits somewhere: charged again too early, it would meet pages younger than
    /// itself.
    /// </summary>
    public bool IsDropping(SegmentId segment, long firstPage, long endPage) =>
        _rangeDrops.TryGetValue(segment, out Dictionary<ulong, Drop>? ranges)
        && ranges.Values.Any(drop => drop.FirstPage < endPage && firstPage < drop.FirstPage + drop.PageCount);

    public bool IsDroppingShard(SiloId silo, int shard) => _shardDrops.Contains((silo.Value, shard));

    /// <summary>
    /// Without silos that are still to drop what they held of this shard: the drop would take new pages along.
    /// </summary>
    public SiloSet FreeOf(SiloSet silos, int index)
    {
        if (_shardDrops.Count == 0)
            return silos;
        Span<SiloId> free = stackalloc SiloId[SiloSet.Max];
        int count = 0;
        for (int i = 0; i < silos.Count; i++)
            if (!_shardDrops.Contains((silos[i].Value, index)))
                free[count++] = silos[i];
        return SiloSet.Of(free[..count]);
    }

    public DropsAnswer List(SiloRecord silo, ulong after)
    {
        var found = new List<Drop>();
        bool more = false;
        foreach (Drop drop in silo.Drops)
        {
            if (drop.Sequence <= after)
                continue;
            if (more = found.Count == DropsMax)
                break;
            found.Add(drop);
        }
        return new DropsAnswer(RumError.None, "", decrees.Current, decrees.ViewDecree, found, more);
    }

    /// <summary>
    /// Numbers all drops anew, far above: silos may have confirmed them to lost seats, and would not look at them
    /// again.
    /// </summary>
    public void SkipNumbers(ulong count)
    {
        _nextDrop += count;
        _rangeDrops.Clear();
        foreach (SiloRecord silo in silos.Values)
        {
            for (int i = 0; i < silo.Drops.Count; i++)
            {
                silo.Drops[i] = silo.Drops[i] with { Sequence = _nextDrop++ };
                Index(silo, silo.Drops[i]);
            }
        }
    }

    /// <summary>Computes the sums of queues that were just read.</summary>
    public void Recount()
    {
        foreach (SiloRecord silo in silos.Values)
        {
            silo.ToDrop = silo.Drops.Sum(static drop => drop.Bytes);
            silo.Charged += silo.ToDrop;
            foreach (Drop drop in silo.Drops)
                Index(silo, drop);
        }
    }

    public void Verify()
    {
        int ranges = silos.Values.Sum(static silo => silo.Drops.Count(static drop => !drop.IsShard && !drop.Freed));
        Invariant.Check(ranges == _rangeDrops.Values.Sum(static it => it.Count));
        foreach (SiloRecord silo in silos.Values)
        {
            ulong previous = 0;
            foreach (Drop drop in silo.Drops)
            {
                Invariant.Check(drop.Sequence > previous && drop.Sequence < _nextDrop);
                previous = drop.Sequence;
            }
            Invariant.Check(silo.ToDrop == silo.Drops.Sum(static drop => drop.Bytes));
        }
    }

    public void WriteCounter(ref SpanWriter to) => to.U64(_nextDrop);

    public void ReadCounter(ref SpanReader from) => _nextDrop = from.U64();

    private void Index(SiloRecord silo, Drop drop)
    {
        if (drop.IsShard)
            _shardDrops.Add((silo.Member.Id.Value, drop.Shard.Value));
        else if (!drop.Freed)
        {
            _rangeDrops.TryAdd(drop.Segment, []);
            _rangeDrops[drop.Segment][drop.Sequence] = drop;
        }
    }

    private void Unindex(SiloRecord silo, Drop drop)
    {
        if (drop.IsShard)
            _shardDrops.Remove((silo.Member.Id.Value, drop.Shard.Value));
        else if (
            _rangeDrops.GetValueOrDefault(drop.Segment) is { } ranges
            && ranges.Remove(drop.Sequence)
            && ranges.Count == 0
        )
            _rangeDrops.Remove(drop.Segment);
    }
}
