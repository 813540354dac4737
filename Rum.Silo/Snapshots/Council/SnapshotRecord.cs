using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>A snapshot.</summary>
internal sealed class SnapshotRecord
{
    // The order of the segment table. It is not that of the numbers, which begin with their tenant's.
    private static readonly Comparer<SnapshotSegment> s_byPlace = Comparer<SnapshotSegment>.Create(
        static (one, other) =>
            NumberedTable<SegmentRecord>
                .PlaceOf(one.Id.Value)
                .CompareTo(NumberedTable<SegmentRecord>.PlaceOf(other.Id.Value))
    );

    private readonly SortedDictionary<ushort, SiloSet> _shards = [];
    private ILookup<SiloId, ushort>? _bySaver;
    private SortedSet<ulong>? _missing;

    public required SnapshotInfo Info;

    public List<SnapshotSegment> Segments = [];

    /// <summary>Shards that hold extents of them, and the silos that save each; none: it was lost.</summary>
    public IReadOnlyDictionary<ushort, SiloSet> Shards => _shards;

    /// <summary>Segments that had lost extents in shards which were served again.</summary>
    public SortedSet<ulong> Damaged { get; } = [];

    /// <summary>Those of <see cref="Damaged"/> that were partly loaded. None of their pages is saved.</summary>
    public SortedSet<ulong> Unsaved { get; } = [];

    /// <summary>By silo. While the snapshot is being saved, these are the silos whose part has failed.</summary>
    public SortedDictionary<ushort, BadCopies> Bad { get; } = [];

    /// <summary>Whether it must not refer to earlier files.</summary>
    public bool IsFull { get; set; }

    /// <summary>Whether some shard was saved nowhere, because all its disks failed.</summary>
    public bool IsPartial { get; set; }

    /// <summary>Derived by <see cref="SnapshotCopies"/>. Whoever changes savers or bad copies resets it.</summary>
    public SnapshotHealth? Health { get; set; }

    public SnapshotLabel Label => new(Info.Id, Info.Name, Info.TimeMs);

    public bool UnderWay => Info.State is SnapshotState.Cutting or SnapshotState.Saving;

    private ILookup<(KeyOwner, UInt128), SnapshotSegment?> ByName =>
        field ??= Segments.ToLookup(static it => (KeyOwner.Of(it.Id.Value), it.Key), static it => (SnapshotSegment?)it);

    /// <summary>The index of a segment, or the complement of where it would be.</summary>
    public int IndexOf(SegmentId id) => Segments.BinarySearch(default(SnapshotSegment) with { Id = id }, s_byPlace);

    public SnapshotSegment? Find(SegmentId id) => IndexOf(id) is >= 0 and int index ? Segments[index] : null;

    /// <summary>What it has under a segment's name and owner. Only after the snapshot point.</summary>
    public SnapshotSegment? VersionOf(SegmentRecord segment) =>
        ByName[(KeyOwner.Of(segment.Id.Value), segment.Key)].FirstOrDefault();

    /// <summary>The segments of which it lacks pages. Only after the snapshot point.</summary>
    public IReadOnlySet<ulong> Missing(int ringShards) =>
        _missing ??= [
            .. Damaged,
            .. SegmentsIn([.. from it in Shards where it.Value.Count == 0 select it.Key], ringShards),
        ];

    public bool AwaitsPartOf(SiloId silo) =>
        Info.State == SnapshotState.Saving
        && !Bad.ContainsKey(silo.Value)
        && Info.Parts.Any(part => part.Silo == silo && !part.Saved);

    public void AddDamaged(IEnumerable<ulong> segments)
    {
        Damaged.UnionWith(segments);
        _missing = null;
    }

    /// <summary>The segments that have an extent in one of some shards.</summary>
    public IEnumerable<ulong> SegmentsIn(HashSet<ushort> some, int ringShards)
    {
        return some.Count == 0 ? [] : Segments.Where(Uses).Select(static it => it.Id.Value);

        bool Uses(SnapshotSegment segment)
        {
            for (long extent = 0; extent < Math.Min(Layout.ExtentsFor(segment.Size), ringShards); extent++)
                if (some.Contains(SegmentLayout.ShardOf(segment.FirstShard, segment.Flags, extent, ringShards).Value))
                    return true;
            return false;
        }
    }

    public void SetSavers(ushort shard, SiloSet savers) => (_shards[shard], _bySaver) = (savers, null);

    public void ForgetShards()
    {
        _shards.Clear();
        _bySaver = null;
    }

    /// <summary>The shards that a silo saves, ascending; for silo 0, those that were lost.</summary>
    public IEnumerable<ushort> ShardsOf(SiloId silo)
    {
        _bySaver ??= _shards
            .SelectMany(static it =>
                Enumerable.Range(0, Math.Max(1, it.Value.Count)).Select(i => (Silo: it.Value[i], it.Key))
            )
            .ToLookup(static it => it.Silo, static it => it.Key);
        return _bySaver[silo];
    }

    public IEnumerable<SiloId> SaversOf(ushort shard)
    {
        SiloSet savers = Shards[shard];
        return Enumerable.Range(0, savers.Count).Select(i => savers[i]);
    }

    /// <summary>What is known against a silo's copy of a shard; null for nothing.</summary>
    public BadCopies? FaultOf(ushort shard, SiloId silo) =>
        Bad.TryGetValue(silo.Value, out BadCopies? bad) && bad.Shards.Contains(shard) ? bad : null;

    public void MarkBad(SiloId silo, IEnumerable<ushort> shards, string reason, bool gone)
    {
        BadCopies bad = Bad.GetValueOrDefault(silo.Value) ?? new BadCopies();
        bad.Shards.UnionWith(shards.Where(it => Shards.GetValueOrDefault(it).Contains(silo)));
        (bad.Reason, bad.IsGone, Health) = (reason, gone, null);
        if (bad.Shards.Count > 0)
            Bad[silo.Value] = bad;
    }

    public void ClearBad(SiloId silo, ushort shard)
    {
        if (Bad.TryGetValue(silo.Value, out BadCopies? bad) && bad.Shards.Remove(shard) && bad.Shards.Count == 0)
            Bad.Remove(silo.Value);
        Health = null;
    }
}
