using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>
/// Estimates whether the silos can hold further replicas of some shards. Valid for one log entry. A silo's whole
/// reservation counts as sparse pages, so a refusal holds only after <see cref="SiloTable.ContendReservations"/>.
/// </summary>
internal sealed class CopyCapacity(SiloTable silos, ShardTable shards)
{
    // Among more silos the total decides, and trying each shard on each silo would take long.
    private const int TriedSilosMax = 32;

    private readonly Dictionary<SiloRecord, long> _free = silos
        .Values.Where(static it => it is { Takes: true, IsStopping: false, Offered: > 0 })
        .ToDictionary(static it => it, static it => it.Free + it.ToDrop);

    private readonly Dictionary<SiloId, long> _sparseExtents = [];

    /// <summary>How many silos can take replicas.</summary>
    public int Silos => _free.Count;

    /// <summary>What they have free together, before <see cref="TryAdd"/>.</summary>
    public long Free => _free.Values.Sum();

    /// <summary>Whether each shard can have so many replicas on those silos, and the bytes that this adds.</summary>
    public bool TryAdd(IEnumerable<int> indexes, int copies, out long needed)
    {
        (long Bytes, List<SiloRecord> Holders, bool Racks)[] lacking =
        [
            .. from index in indexes
            where shards[index].State == ShardState.Served
            let holders = shards[index].Replicas.Select(it => silos[it.Silo.Value]).Where(_free.ContainsKey).ToList()
            where holders.Count < copies
            let bytes = BytesOf(index)
            orderby bytes descending
            select (bytes, holders, shards.IsAcrossRacks(index)),
        ];
        needed = lacking.Sum(it => it.Bytes * (copies - it.Holders.Count));
        if (lacking.Length > 0 && Silos < copies)
            return false;
        return Silos > TriedSilosMax
            ? needed <= Free
            : Array.TrueForAll(lacking, it => TryPlace(it.Bytes, it.Holders, it.Racks, copies));
    }

    // As on the ring, another rack or machine counts for more than free capacity.
    private bool TryPlace(long bytes, List<SiloRecord> holders, bool racks, int copies)
    {
        while (holders.Count < copies)
        {
            SiloRecord best = _free
                .Keys.Except(holders)
                .MaxBy(silo =>
                    (
                        racks && holders.TrueForAll(it => it.Member.Label != silo.Member.Label),
                        holders.TrueForAll(it => it.Member.Machine != silo.Member.Machine),
                        _free[silo],
                        -silo.Member.Id.Value
                    )
                )!;
            if ((_free[best] -= bytes) < 0)
                return false;
            holders.Add(best);
        }
        return true;
    }

    // Only a silo's total of sparse pages is known, so each sparse extent counts with an equal share of that.
    private long BytesOf(int index)
    {
        ShardRecord shard = shards[index];
        if (shard.SparseHeld == 0)
            return shard.Bytes;
        SiloId lead = shard.Replicas[0].Silo;
        if (!_sparseExtents.TryGetValue(lead, out long extents))
            _sparseExtents[lead] = extents = shards.On(lead).Sum(it => shards[it].SparseHeld);
        return shard.Bytes + (Math.Min(silos[lead.Value].Reserved / extents, Layout.ExtentSize) * shard.SparseHeld);
    }
}
