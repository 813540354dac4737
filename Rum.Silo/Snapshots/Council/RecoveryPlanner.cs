using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>All lost named segments, and the silo that gets each lost shard in the next job.</summary>
internal sealed record RecoveryPlan(List<Assessment> Segments, SortedDictionary<ushort, SiloId> Loaders)
{
    public bool HasWork => Segments.Exists(static it => it.Step != RecoveryStep.None);

    public IEnumerable<Assessment> With(RecoveryStep step) => Segments.Where(it => it.Step == step);
}

/// <summary>
/// Plans the next recovery job; changes nothing. A lost shard goes to one silo, preferably one that has it on its own
/// disk. The other copies are re-replicated afterwards, because two silos' files may differ in unacknowledged writes.
/// </summary>
internal sealed class RecoveryPlanner(
    SiloTable silos,
    DropQueues drops,
    ShardTable shards,
    Ledger ledger,
    LossAssessor assessor
)
{
    public RecoveryPlan Plan(RecoveryRules rules)
    {
        var room = new Reservations(rules);
        var plan = new RecoveryPlan([], room.Loaders);
        foreach ((SegmentRecord segment, ExtentRuns lost) in assessor.LostSegments())
        {
            Assessment it = assessor.Assess(segment, lost, rules.Automatic, room.Away);
            plan.Segments.Add(
                it.Step == RecoveryStep.Load ? Reserve(it, room)
                : it.Step == RecoveryStep.Revert ? CheckRevert(it)
                : it
            );
        }
        if (plan.With(RecoveryStep.Load).Any())
            ReserveOthers(plan, room);
        return plan;
    }

    /// <summary>The extents that a segment lacks, or holds only in part, to have a size.</summary>
    public static ExtentRuns GrowthOf(SegmentRecord segment, long size)
    {
        var growth = new ExtentRuns();
        foreach ((long first, long end) in segment.Held.Within(0, Layout.ExtentsFor(size), present: false))
            growth.Add(first, end);
        if (Layout.PagesFor(size) > Layout.PagesFor(segment.Size))
            growth.Add(Layout.ExtentOfPage(Layout.PagesFor(segment.Size)), Layout.ExtentsFor(size));
        return growth;
    }

    /// <summary>
    /// Whether a segment can grow back to a size; null if it can. Prepares <see cref="Ledger.Charge"/>.
    /// </summary>
    public Refusal? CheckGrowth(SegmentRecord segment, long size, out List<(long First, long End)> served)
    {
        ExtentRuns growth = GrowthOf(segment, size);
        served = [.. growth.Where(it => shards[shards.ShardOf(segment, it).Value].State != ShardState.Lost).Runs];
        return growth.Runs.Count > 0 && drops.IsDropping(segment.Id, 0, Layout.PagesFor(size))
            ? new Refusal(RumError.Pending, "")
            : ledger.Plan(segment, served, size);
    }

    private Assessment CheckRevert(Assessment it)
    {
        SegmentRecord replacement = assessor.ReplacementOf(it.Segment, it.Snapshot!);
        return CheckGrowth(replacement, it.Snapshot!.Find(replacement.SavedId)!.Value.Size, out _) switch
        {
            null => it,
            { Error: RumError.Pending } => Postponed(it),
            { } refusal => NoCapacity(it, refusal.Message),
        };
    }

    private Assessment Reserve(Assessment it, Reservations room)
    {
        SegmentRecord segment = it.Segment;
        // A drop that is still queued would remove pages that the job has loaded.
        if (drops.IsDropping(segment.Id, 0, Layout.PagesFor(segment.Size)))
            return Postponed(it);
        if (CheckGrowth(segment, it.Snapshot!.Find(segment.SavedId)!.Value.Size, out _) is { } refusal)
            return refusal.Error == RumError.Pending ? Postponed(it) : NoCapacity(it, refusal.Message);
        var taken = new List<ushort>();
        foreach (ushort index in assessor.ShardsOf(segment, it.Lost))
        {
            if (shards[index].State != ShardState.Lost || room.Loaders.ContainsKey(index))
                continue;
            SiloSet savers = it.Snapshot.Shards.GetValueOrDefault(index);
            bool dropping = Members(savers)
                .Any(silo => drops.IsDroppingShard(silo.Member.Id, index) && Takes(silo, room));
            if (!dropping && TryReserve(index, savers, room))
            {
                taken.Add(index);
                continue;
            }
            foreach (ushort back in taken)
                room.Cancel(back, shards[back].Bytes);
            return dropping || silos.Values.Any(silo => silo.Drops.Count > 0 && Takes(silo, room))
                ? Postponed(it)
                : NoCapacity(it, $"no silo has {ByteText.Format(shards[index].Bytes)} free for one of its shards");
        }
        return it;
    }

    // New allocations cannot use a lost shard, so the job also brings back those that hold nothing recoverable. Shards
    // of segments that a later job will load stay lost: that job can then choose the silo with the right disk.
    private void ReserveOthers(RecoveryPlan plan, Reservations room)
    {
        HashSet<ushort> later =
        [
            .. plan
                .Segments.Where(static it =>
                    it.Step != RecoveryStep.Load && it.State is not (LossState.NoSnapshot or LossState.Unreadable)
                )
                .SelectMany(it => assessor.ShardsOf(it.Segment, it.Segment.Held)),
        ];
        for (int i = 0; i < shards.Count; i++)
        {
            if (
                shards[i].State == ShardState.Lost
                && !room.Loaders.ContainsKey((ushort)i)
                && !later.Contains((ushort)i)
            )
                TryReserve((ushort)i, default, room);
        }
    }

    private bool TryReserve(ushort index, SiloSet savers, Reservations room)
    {
        long bytes = shards[index].Bytes;
        SiloRecord? loader = Pick(Members(savers)) ?? Pick(Members(shards.TargetOf(index))) ?? Pick(silos.Values);
        if (loader is not null)
            room.Add(index, loader.Member.Id, bytes);
        return loader is not null;

        SiloRecord? Pick(IEnumerable<SiloRecord> candidates) =>
            candidates
                .Where(silo =>
                    Takes(silo, room) && !drops.IsDroppingShard(silo.Member.Id, index) && bytes <= room.FreeOn(silo)
                )
                .MinBy(room.Of);
    }

    private static bool Takes(SiloRecord silo, Reservations room) =>
        silo.Takes && silo.Member.Capacity > 0 && !room.Away.Contains(silo.Member.Id);

    private IEnumerable<SiloRecord> Members(SiloSet set) =>
        Enumerable.Range(0, set.Count).Select(i => silos[set[i].Value]);

    private static Assessment Postponed(Assessment it) =>
        it with
        {
            Step = RecoveryStep.None,
            Detail = "the silos are freeing memory first",
        };

    private static Assessment NoCapacity(Assessment it, string why) =>
        it with
        {
            Step = RecoveryStep.None,
            State = LossState.NoCapacity,
            Detail = why,
        };

    private sealed class Reservations(RecoveryRules rules)
    {
        private readonly Dictionary<SiloId, (long Bytes, int Shards)> _bySilo = [];
        private readonly ILookup<SiloId, long> _sparse = rules.Sparse.ToLookup(
            static it => it.Silo,
            static it => it.Bytes
        );

        public HashSet<SiloId> Away { get; } = [.. rules.Away];

        public SortedDictionary<ushort, SiloId> Loaders { get; } = [];

        public (long Bytes, int Shards) Of(SiloRecord silo) => _bySilo.GetValueOrDefault(silo.Member.Id);

        public long FreeOn(SiloRecord silo) =>
            Math.Max(0, silo.Unallocated - Math.Max(0, _sparse[silo.Member.Id].FirstOrDefault()) - Of(silo).Bytes);

        public void Add(ushort shard, SiloId silo, long bytes)
        {
            Loaders.Add(shard, silo);
            (long before, int count) = _bySilo.GetValueOrDefault(silo);
            _bySilo[silo] = (before + bytes, count + 1);
        }

        public void Cancel(ushort shard, long bytes)
        {
            Loaders.Remove(shard, out SiloId silo);
            _bySilo[silo] = (_bySilo[silo].Bytes - bytes, _bySilo[silo].Shards - 1);
        }
    }
}
