using System.Text;
using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>What is charged where. An allocation that was accepted can't fail later for want of room.</summary>
internal sealed class Ledger(ClusterPolicy policy, SiloTable silos, DropQueues drops, ShardTable shards)
{
    // What the last plan takes from each silo.
    private readonly Dictionary<ushort, long> _need = [];

    /// <summary>
    /// Whether the extents in <paramref name="ranges"/> can be charged at <paramref name="size"/>, and what that takes
    /// from each silo. An extent that is held already (the last one of a growing segment) costs only the difference.
    /// Explaining a lack of capacity visits all silos.
    /// </summary>
    public Refusal? Plan(SegmentRecord segment, List<(long First, long End)> ranges, long size, bool explains = true)
    {
        _need.Clear();
        long total = 0;
        foreach ((long first, long end) in ranges)
        {
            for (long extent = first; extent < end; extent++)
            {
                ShardId id = shards.ShardOf(segment, extent);
                ShardRecord shard = shards[id.Value];
                if (shard.State == ShardState.Unassigned)
                    return new Refusal(RumError.OutOfMemory, NoSilos(size));
                if (shard.State == ShardState.Lost)
                    return new Refusal(RumError.ShardLost, LostShard(id, shard));
                if (silos.AllMayStop(shard.Replicas))
                    return new Refusal(RumError.Pending, AboutToStop(shard));
                long bytes = segment.AddedChargeOf(extent, size);
                foreach (Replica replica in shard.Replicas)
                {
                    _need[replica.Silo.Value] = _need.GetValueOrDefault(replica.Silo.Value) + bytes;
                    total += bytes;
                }
            }
        }
        bool fits = true,
            fitsLater = true,
            fitsWithoutSparse = true;
        foreach ((ushort silo, long bytes) in _need)
        {
            fits &= bytes <= silos[silo].Free;
            long coming = silos[silo].ToDrop;
            fitsLater &= bytes <= Math.Max(0, silos[silo].Unallocated - silos[silo].Reserved + coming);
            fitsWithoutSparse &= bytes <= silos[silo].Unallocated + coming;
        }
        if (fits)
            return null;
        // Part of what is reserved for sparse pages may be unused; only the silo knows.
        foreach ((ushort silo, long bytes) in _need)
            silos[silo].ReservationIsContended |=
                fitsWithoutSparse && silos[silo].Reserved > 0 && bytes > silos[silo].Free;
        string why = explains ? NoRoom(total) : "";
        return fitsLater
            ? new Refusal(RumError.Pending, why + " The silos are still releasing freed memory; try again.")
            : new Refusal(RumError.OutOfMemory, why);
    }

    /// <summary>Charges what <see cref="Plan"/> found possible.</summary>
    public void Charge(SegmentRecord segment, List<(long First, long End)> ranges, long size)
    {
        foreach ((ushort silo, long bytes) in _need)
        {
            SiloRecord record = silos[silo];
            record.Charged += bytes;
            Invariant.Check(record.Charged <= record.Member.Capacity);
        }
        foreach ((long first, long end) in ranges)
        {
            for (long extent = first; extent < end; extent++)
            {
                bool held = segment.Held.Contains(extent);
                shards.AddHeld(
                    segment,
                    shards.ShardOf(segment, extent),
                    held ? 0 : 1,
                    segment.ChargeOf(extent, size) - (held ? segment.ChargeOf(extent, segment.Size) : 0)
                );
            }
            segment.Held.Add(first, end);
        }
    }

    /// <summary>
    /// Has silos drop pages: the extents in <paramref name="ranges"/> are held no more, those cut through keep what is
    /// below
    /// <paramref name="size"/>. The ledger gives the bytes back only when the silo has confirmed.
    /// </summary>
    public void Uncharge(SegmentRecord segment, List<(long First, long End)> ranges, long size)
    {
        foreach ((long first, long end) in ranges)
        {
            var bytes = new SortedDictionary<ushort, long>();
            for (long extent = first; extent < end; extent++)
            {
                ShardId id = shards.ShardOf(segment, extent);
                ShardRecord shard = shards[id.Value];
                long given = segment.ChargeOf(extent, segment.Size) - segment.ChargeOf(extent, size);
                if (shard.State == ShardState.Served)
                {
                    foreach (Replica replica in shard.Replicas)
                        bytes[replica.Silo.Value] = bytes.GetValueOrDefault(replica.Silo.Value) + given;
                }
                shards.AddHeld(segment, id, extent << Layout.ExtentShift >= size ? -1 : 0, -given);
            }
            long firstPage = Math.Max(Layout.PagesFor(size), first << (Layout.ExtentShift - Layout.PageShift));
            long endPage = Math.Min(Layout.PagesFor(segment.Size), end << (Layout.ExtentShift - Layout.PageShift));
            foreach ((ushort silo, long amount) in bytes)
                drops.DropPages(silos[silo], segment.Id, firstPage, endPage - firstPage, freed: false, amount);
            segment.Held.Remove(Math.Max(first, Layout.ExtentsFor(size)), end);
        }
    }

    /// <summary>
    /// Has the replicas of a freed segment's shards drop it. A former holder needs no notice: it keeps a shard's pages
    /// until it refuses the epochs in which it held them. Below feature level 3, all silos are always notified.
    /// </summary>
    public void UnchargeAll(SegmentRecord segment, bool everywhere = false)
    {
        SortedDictionary<ushort, long> bytes = ChargedOf(segment);
        bool isTargeted = policy.Level >= FeatureLevel.V04;
        if (isTargeted && !everywhere)
        {
            // The replicas of extents that were given back still have the fence.
            for (long extent = Math.Min(Layout.ExtentsFor(segment.Size), shards.RingShards) - 1; extent >= 0; extent--)
            {
                foreach (Replica replica in Serving(shards.ShardOf(segment, extent)))
                    bytes.TryAdd(replica.Silo.Value, 0);
            }
        }
        else
        {
            foreach (SiloRecord silo in silos.Values.Where(static it => it.Up))
                bytes.TryAdd(silo.Member.Id.Value, 0);
        }
        long firstShard = isTargeted ? segment.FirstShard.Value : 0;
        foreach ((ushort silo, long amount) in bytes)
            drops.DropPages(silos[silo], segment.Id, firstShard, Layout.PagesFor(segment.Size), freed: true, amount);
        ForEachExtent(segment, (shard, charge) => shards.AddHeld(segment, shard, -1, -charge));
    }

    /// <summary>What each silo holds of a segment, by the ledger.</summary>
    public SortedDictionary<ushort, long> ChargedOf(SegmentRecord segment)
    {
        var bytes = new SortedDictionary<ushort, long>();
        foreach ((long first, long end) in segment.Held.Runs)
        {
            for (long extent = first; extent < end; extent++)
            {
                ShardRecord shard = shards[shards.ShardOf(segment, extent).Value];
                if (shard.State != ShardState.Served)
                    continue;
                foreach (Replica replica in shard.Replicas)
                    bytes[replica.Silo.Value] =
                        bytes.GetValueOrDefault(replica.Silo.Value) + segment.ChargeOf(extent, segment.Size);
            }
        }
        return bytes;
    }

    /// <summary>Charges segments and drops that were just read; false when the ledger would not balance.</summary>
    public bool Recount(IEnumerable<SegmentRecord> all)
    {
        SegmentRecord counted = null!;
        Action<ShardId, long> count = (shard, bytes) =>
        {
            shards.AddHeld(counted, shard, 1, bytes);
            foreach (Replica replica in Serving(shard))
                silos[replica.Silo.Value].Charged += bytes;
        };
        foreach (SegmentRecord segment in all)
            ForEachExtent(counted = segment, count);
        drops.Recount();
        return silos.Values.All(static silo => !silo.Up || silo.Charged <= silo.Member.Capacity);
    }

    public void Verify(IEnumerable<SegmentRecord> all)
    {
        var charged = new Dictionary<ushort, long>();
        var held = new (long Extents, long Sparse, long Bytes)[shards.Count];
        foreach (SegmentRecord segment in all)
        {
            ForEachExtent(segment, (shard, bytes) =>
            {
                held[shard.Value].Extents++;
                held[shard.Value].Sparse += segment.Sparse ? 1 : 0;
                held[shard.Value].Bytes += bytes;
                foreach (Replica replica in Serving(shard))
                    charged[replica.Silo.Value] = charged.GetValueOrDefault(replica.Silo.Value) + bytes;
            });
        }
        foreach (SiloRecord silo in silos.Values)
        {
            Invariant.Check(silo.Charged == charged.GetValueOrDefault(silo.Member.Id.Value) + silo.ToDrop);
            Invariant.Check(silo.Up ? silo.Charged <= silo.Member.Capacity : silo.Charged == 0);
        }
        for (int i = 0; i < held.Length; i++)
            Invariant.Check((shards[i].Held, shards[i].SparseHeld, shards[i].Bytes) == held[i]);
    }

    private Replica[] Serving(ShardId id) =>
        shards[id.Value] is { State: ShardState.Served } shard ? shard.Replicas : [];

    private void ForEachExtent(SegmentRecord segment, Action<ShardId, long> count)
    {
        foreach ((long first, long end) in segment.Held.Runs)
        {
            for (long extent = first; extent < end; extent++)
                count(shards.ShardOf(segment, extent), segment.ChargeOf(extent, segment.Size));
        }
    }

    private string NoRoom(long total)
    {
        // The silos that are short come first; a thousand lines help nobody.
        const int ListedMax = 8;
        var text = new StringBuilder($"not enough capacity for {ByteText.Format(total)}:");
        IEnumerable<SiloRecord> offering = silos
            .Values.Where(static silo => silo.Up && silo.Member.Capacity > 0)
            .OrderBy(silo => _need.GetValueOrDefault(silo.Member.Id.Value) <= silo.Free)
            .ThenBy(static silo => silo.Member.Id.Value);
        int listed = 0,
            count = 0;
        foreach (SiloRecord silo in offering)
        {
            if (count++ >= ListedMax)
                continue;
            text.Append(listed++ == 0 ? " " : ", ")
                .Append(
                    $"silo {silo.Member.Name} has {ByteText.Format(silo.Free)} free of "
                        + $"{ByteText.Format(silo.Offered)}"
                );
            if (silo.Offered < silo.Member.Capacity)
                text.Append($" (reduced from {ByteText.Format(silo.Member.Capacity)}; see rum status)");
            if (silo.Reserved > 0)
                text.Append($" ({ByteText.Format(silo.Reserved)} hold files and sparse segments)");
            if (silo.ToDrop > 0)
                text.Append($" ({ByteText.Format(silo.ToDrop)} being freed)");
        }
        if (count > listed)
            text.Append($", and {count - listed} more silos");
        return text.Append(". Free memory, or add capacity.").ToString();
    }

    private static string NoSilos(long size) =>
        $"not enough capacity for {ByteText.Format(size)}: no silo in the cluster offers memory. "
        + "Start one: rum silo run --memory 4G.";

    private string AboutToStop(in ShardRecord shard) =>
        $"silo {silos[shard.Replicas[0].Silo.Value].Member.Name} would hold the memory, and is about to stop. "
        + "Try again when it has stopped, or when its permit from rum silo wait has expired after a minute.";

    private string LostShard(ShardId id, in ShardRecord shard) =>
        $"{shards.WhyLost(id, shard)} Delete the segments that lost pages (rum segment list).";
}
