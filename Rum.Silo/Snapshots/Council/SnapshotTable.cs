using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.Core.Wire;

namespace Rum.Silo.StateMachine;

/// <summary>Snapshots: what is in them, who saves which shards, when they are complete.</summary>
internal sealed class SnapshotTable(
    DecreeCounter decrees,
    ClusterPolicy policy,
    SiloTable silos,
    SegmentTable segments,
    ShardTable shards
)
{
    /// <summary>The most snapshots that are kept at once.</summary>
    public const int SnapshotsMax = 256;

    /// <summary>Silos that save each shard, where so many hold it. From 0.3 on, more copies mean more.</summary>
    public const int SaversMax = 2;

    private const int DutySegmentsMax = 1024;

    private readonly SortedDictionary<ulong, SnapshotRecord> _snapshots = [];
    private ulong _nextSnapshot = 1;
    private NamedManifest? _manifest;

    /// <summary>The last decree that changed a snapshot.</summary>
    public ulong ChangedIn { get; private set; }

    /// <summary>Why the last snapshot failed, until one succeeds or it is deleted. From feature level 2.</summary>
    public string LastFailure { get; set; } = "";

    public SnapshotInfo? UnderWay => _snapshots.Values.LastOrDefault(static snapshot => snapshot.UnderWay)?.Info;

    /// <summary>All of them, the oldest first.</summary>
    public IEnumerable<SnapshotRecord> Records => _snapshots.Values;

    /// <summary>The complete ones, the newest first.</summary>
    public IEnumerable<SnapshotRecord> Complete =>
        _snapshots.Values.Where(static snapshot => snapshot.Info.State == SnapshotState.Complete).Reverse();

    public ulong NextNumber => _nextSnapshot;

    public SnapshotRecord? Find(ulong id) => _snapshots.GetValueOrDefault(id);

    /// <summary>The complete snapshots that hold every page of a segment, the newest first.</summary>
    public IEnumerable<SnapshotRecord> HoldingWhole(SegmentId id) =>
        Complete.Where(snapshot =>
            snapshot.IndexOf(id) >= 0 && !snapshot.Missing(shards.RingShards).Contains(id.Value)
        );

    /// <summary>The newest complete one, and the newest good copy of each existing segment that it lacks.</summary>
    public IEnumerable<SnapshotRecord> Newest()
    {
        if (Complete.FirstOrDefault() is not { } newest)
            return [];
        return newest
            .Missing(shards.RingShards)
            .Where(segments.ContainsKey)
            .Select(number => HoldingWhole(new SegmentId(number)).FirstOrDefault())
            .OfType<SnapshotRecord>()
            .Append(newest)
            .Distinct();
    }

    /// <summary>A silo's disk has left the cluster for good.</summary>
    public void ForgetDisk(SiloId silo, string reason)
    {
        foreach (SnapshotRecord snapshot in Records)
            snapshot.MarkBad(silo, snapshot.ShardsOf(silo), reason, gone: true);
        Announce();
    }

    /// <summary>Makes the silos look at snapshots and recovery again.</summary>
    public void Announce() => ChangedIn = decrees.Current;

    public Result Execute(BeginSnapshot begin, bool full = false)
    {
        string name = begin.Name.Length > 0 ? begin.Name : $"{_nextSnapshot}";
        if (!CouncilLimits.IsSnapshotName(name))
            return decrees.Refuse(
                RumError.InvalidArgument,
                $"a snapshot's name may have at most {CouncilLimits.NameMax} characters, and no slash or line break."
            );
        if (!CouncilLimits.IsTime(begin.TimeMs))
            return decrees.Refuse(RumError.InvalidArgument, "a snapshot must have a request time.");
        foreach (SnapshotRecord other in _snapshots.Values.ToArray())
        {
            if (other.Info.TimeMs == begin.TimeMs && (other.Info.Name == begin.Name || begin.Name.Length == 0))
                return decrees.Done();
            if (other.UnderWay)
                return decrees.Refuse(
                    RumError.Pending,
                    $"snapshot {other.Info.Name} is in progress; only one can run at a time."
                );
            // A failed one is kept so that whoever asked for it can see why; until now.
            if (other.Info.State == SnapshotState.Failed)
                _snapshots.Remove(other.Info.Id);
            else if (other.Info.Name == name)
                return decrees.Refuse(
                    RumError.AlreadyExists,
                    $"snapshot {name} already exists; rum snapshot delete {name} removes it."
                );
        }
        if (_snapshots.Count >= SnapshotsMax)
            return decrees.Refuse(
                RumError.OutOfMemory,
                $"the limit of {SnapshotsMax} snapshots is reached; delete some."
            );
        ulong id = _nextSnapshot++;
        _snapshots.Add(
            id,
            new SnapshotRecord
            {
                Info = new SnapshotInfo(id, name, begin.TimeMs, SnapshotState.Cutting, "", 0, 0, 0, 0, []),
                IsFull = full,
            }
        );
        ChangedIn = decrees.Current;
        return decrees.Done();
    }

    public Result Execute(CutSnapshot cut)
    {
        if (!_snapshots.TryGetValue(cut.Snapshot, out SnapshotRecord? snapshot))
            return decrees.Refuse(RumError.NotFound, NoSnapshot(cut.Snapshot));
        if (snapshot.Info.State != SnapshotState.Cutting)
            return snapshot.Info.Cut == cut.Cut
                ? decrees.Done()
                : decrees.Refuse(RumError.StaleView, $"the snapshot point of {snapshot.Info.Name} was already taken.");
        if (cut.ViewDecree != decrees.ViewDecree)
            return decrees.Refuse(RumError.StaleView, "the silos or shards have changed since the snapshot point.");
        if (segments.NamedDecree > cut.AsOf)
            return decrees.Refuse(RumError.StaleView, ReleasedWording.NamedChanged);
        var parts = new SortedDictionary<ushort, SnapshotPart>();
        if (_manifest is null || _manifest.Changes != segments.NamedChanges)
            _manifest = new NamedManifest(segments, shards, cut.Snapshot);
        snapshot.Segments = _manifest.Segments;
        foreach ((ulong number, SegmentLoss loss) in segments.Losses.Where(it => segments[it.Key].IsNamed))
        {
            if (loss.IsDamaged)
                snapshot.Damaged.Add(number);
            if (loss.Blocked)
                snapshot.Unsaved.Add(number);
        }
        int lost = 0;
        Span<SiloId> savers = stackalloc SiloId[SiloSet.Max];
        foreach (ushort index in _manifest.Shards)
        {
            ShardRecord shard = shards[index];
            if (shard.State != ShardState.Served)
            {
                snapshot.SetSavers(index, default);
                lost++;
                continue;
            }
            int count = 0,
                most = policy.Level >= FeatureLevel.V03 ? Math.Max(SaversMax, shards.CopiesOf(index)) : SaversMax;
            foreach (Replica replica in shard.Replicas)
            {
                if (replica.State != ReplicaState.InSync || count == most)
                    continue;
                savers[count++] = replica.Silo;
                SnapshotPart part = parts.GetValueOrDefault(replica.Silo.Value)
                    ?? new SnapshotPart(replica.Silo, silos[replica.Silo.Value].Member.Name, 0, false, 0, 0);
                parts[replica.Silo.Value] = part with { Shards = part.Shards + 1 };
            }
            snapshot.SetSavers(index, SiloSet.Of(savers[..count]));
        }
        snapshot.Info = snapshot.Info with
        {
            State = SnapshotState.Saving,
            Cut = cut.Cut,
            Segments = snapshot.Segments.Count,
            SegmentBytes = _manifest.Bytes,
            LostShards = lost,
            HeldUs = cut.HeldUs,
            Parts = [.. parts.Values],
        };
        if (policy.Level != FeatureLevel.Released)
        {
            // Keys, because tenants see the reason too.
            string[] lacking =
            [
                .. snapshot.Missing(shards.RingShards).Select(number => $"{new SegmentKey(segments[number].Key)}"),
            ];
            snapshot.Info = snapshot.Info with { Reason = SnapshotText.Lacks(lacking) };
        }
        Settle(snapshot);
        return decrees.Done();
    }

    public Result Execute(SavedSnapshot saved)
    {
        if (!_snapshots.TryGetValue(saved.Snapshot, out SnapshotRecord? snapshot))
            return decrees.Refuse(RumError.NotFound, NoSnapshot(saved.Snapshot));
        if (silos.FindIncarnation(saved.Silo, saved.Incarnation) is null)
            return decrees.Refuse(RumError.StaleView, SiloTable.Replaced(saved.Silo));
        if (snapshot.Info.State != SnapshotState.Saving)
            return decrees.Done();
        snapshot.Info = snapshot.Info with
        {
            Parts =
            [
                .. snapshot.Info.Parts.Select(part =>
                    part.Silo == saved.Silo
                        ? part with
                        {
                            Saved = true,
                            Pages = saved.Pages,
                            Bytes = saved.Bytes,
                        }
                        : part
                ),
            ],
        };
        Settle(snapshot);
        return decrees.Done();
    }

    public Result Execute(FailSnapshotPart fail)
    {
        SiloId silo = fail.Silo.Silo;
        if (silos.FindIncarnation(silo, fail.Silo.Incarnation) is null)
            return decrees.Refuse(RumError.StaleView, SiloTable.Replaced(silo));
        if (Find(fail.Snapshot) is { } snapshot && snapshot.AwaitsPartOf(silo))
        {
            snapshot.MarkBad(silo, snapshot.ShardsOf(silo), UpkeepCommand.Shorten(fail.Reason), gone: true);
            Settle(snapshot);
        }
        return decrees.Done();
    }

    public Result Execute(FailSnapshot fail)
    {
        if (!_snapshots.TryGetValue(fail.Snapshot, out SnapshotRecord? snapshot) || !snapshot.UnderWay)
            return decrees.Done();
        Fail(
            snapshot,
            fail.Reason.Length > 4 * CouncilLimits.NameMax ? fail.Reason[..(4 * CouncilLimits.NameMax)] : fail.Reason
        );
        return decrees.Done();
    }

    public Result Execute(DeleteSnapshot delete)
    {
        if (!_snapshots.Remove(delete.Snapshot, out SnapshotRecord? deleted))
            return decrees.Refuse(RumError.NotFound, NoSnapshot(delete.Snapshot));
        if (deleted.Info.State == SnapshotState.Failed)
            LastFailure = "";
        ChangedIn = decrees.Current;
        return decrees.Done();
    }

    /// <summary>An incarnation of a silo is over: what it had not saved yet it won't.</summary>
    public void FailUnsavedBy(SiloRecord silo)
    {
        foreach (SnapshotRecord snapshot in _snapshots.Values)
        {
            if (snapshot.AwaitsPartOf(silo.Member.Id))
                Fail(snapshot, $"silo {silo.Member.Name} exited before it had saved its part");
        }
    }

    public CouncilAnswer Duty(GetSnapshotDuty duty)
    {
        if (!_snapshots.TryGetValue(duty.Snapshot, out SnapshotRecord? snapshot))
            return decrees.Answer(RumError.NotFound, NoSnapshot(duty.Snapshot));
        // Its list of segments is gone. A silo would take the empty one as the list of later snapshots too.
        if (snapshot.Info.State == SnapshotState.Failed)
            return decrees.Answer(RumError.NotFound, snapshot.Info.Reason);
        int after = snapshot.IndexOf(duty.After);
        SnapshotSegment[] behind =
        [
            .. snapshot.Segments.Skip(after < 0 ? ~after : after + 1).Take(DutySegmentsMax + 1),
        ];
        // Silos of every release take the shards from the last answer.
        ShardId[] Listed(SiloId silo) =>
            behind.Length > DutySegmentsMax ? [] : [.. snapshot.ShardsOf(silo).Select(static it => new ShardId(it))];
        return new SnapshotDutyAnswer(
            RumError.None,
            "",
            decrees.Current,
            decrees.ViewDecree,
            behind.Length > DutySegmentsMax ? behind[..DutySegmentsMax] : behind,
            behind.Length > DutySegmentsMax,
            Listed(duty.Silo),
            Listed(default)
        );
    }

    public CouncilAnswer Extras(GetSnapshotExtras request, byte[] tenants) =>
        Find(request.Snapshot) is { } snapshot
            ? new SnapshotExtrasAnswer(
                decrees.Current,
                decrees.ViewDecree,
                [.. snapshot.Unsaved.Select(static it => new SegmentId(it))],
                tenants
            )
            {
                IsFull = snapshot.IsFull,
                SameSegmentsSince = policy.Level < FeatureLevel.V04 ? 0 : ManifestOf(snapshot)?.FirstSnapshot ?? 0,
            }
            : decrees.Answer(RumError.NotFound, NoSnapshot(request.Snapshot));

    public void SkipNumbers(ulong count) => _nextSnapshot += count;

    public void Write(ref SpanWriter to)
    {
        to.U64(_nextSnapshot);
        to.U64(segments.NamedDecree);
        to.U64(ChangedIn);
        to.U32((uint)_snapshots.Count);
        foreach (SnapshotRecord snapshot in _snapshots.Values)
        {
            to.Put(snapshot.Info, SnapshotShapes.Snapshot);
            to.PutList(snapshot.Segments, SnapshotShapes.SavedSegment);
            to.U32((uint)snapshot.Shards.Count);
            foreach ((ushort shard, SiloSet savers) in snapshot.Shards)
            {
                to.U16(shard);
                to.Put(savers, Shapes.Places);
            }
        }
    }

    public bool Read(ref SpanReader from)
    {
        _nextSnapshot = from.U64();
        segments.ReadNamedDecree(ref from);
        ChangedIn = from.U64();
        int count = from.Count(bytesEach: 1);
        for (int i = 0; i < count && !from.Failed; i++)
        {
            var snapshot = new SnapshotRecord
            {
                Info = from.Get(SnapshotShapes.Snapshot),
                Segments = [.. from.GetList(SnapshotShapes.SavedSegment)],
            };
            int shards = from.Count(3);
            for (int s = 0; s < shards && !from.Failed; s++)
                snapshot.SetSavers(from.U16(), from.Get(Shapes.Places));
            if (!_snapshots.TryAdd(snapshot.Info.Id, snapshot))
                return false;
        }
        return !from.Failed;
    }

    public void WriteTags(ref SpanWriter to)
    {
        foreach (SnapshotRecord snapshot in Records.Where(static it => it.UnderWay))
            to.Put(snapshot.Segments, SnapshotShapes.TagsOf(snapshot.Segments));
    }

    public bool ReadTags(ref SpanReader from)
    {
        foreach (SnapshotRecord snapshot in Records.Where(static it => it.UnderWay))
            snapshot.Segments = [.. from.Get(SnapshotShapes.TagsOf(snapshot.Segments))];
        return !from.Failed;
    }

    public void Verify()
    {
        if (_manifest is null || _manifest.Changes != segments.NamedChanges)
            return;
        var fresh = new NamedManifest(segments, shards, 0);
        Invariant.Check(fresh.Segments.SequenceEqual(_manifest.Segments) && fresh.Shards.SetEquals(_manifest.Shards));
    }

    private NamedManifest? ManifestOf(SnapshotRecord snapshot) =>
        snapshot.Segments == _manifest?.Segments ? _manifest : null;

    private void Settle(SnapshotRecord snapshot)
    {
        ChangedIn = decrees.Current;
        if (snapshot.Info.Parts.Any(part => !part.Saved && !snapshot.Bad.ContainsKey(part.Silo.Value)))
            return;
        HashSet<ushort> unsaved =
        [
            .. snapshot
                .Bad.Values.SelectMany(static it => it.Shards)
                .Where(shard => snapshot.SaversOf(shard).All(it => snapshot.Bad.ContainsKey(it.Value))),
        ];
        snapshot.AddDamaged(snapshot.SegmentsIn(unsaved, shards.RingShards));
        snapshot.IsPartial = unsaved.Count > 0;
        if (snapshot.IsPartial && snapshot.Missing(shards.RingShards).Count == snapshot.Segments.Count)
        {
            (ushort silo, BadCopies bad) = snapshot.Bad.First();
            Fail(snapshot, $"silo {silos[silo].Member.Name}: {bad.Reason}");
            return;
        }
        snapshot.Info = snapshot.Info with { State = SnapshotState.Complete };
        // The files have the tags now.
        snapshot.Segments = ManifestOf(snapshot)?.Untagged ?? NamedManifest.WithoutTags(snapshot.Segments);
        LastFailure = "";
    }

    private void Fail(SnapshotRecord snapshot, string reason)
    {
        snapshot.Info = snapshot.Info with { State = SnapshotState.Failed, Reason = reason };
        snapshot.Segments = [];
        snapshot.ForgetShards();
        snapshot.Damaged.Clear();
        snapshot.Unsaved.Clear();
        snapshot.Bad.Clear();
        if (policy.Level >= FeatureLevel.V03)
            LastFailure = $"snapshot {snapshot.Info.Name} failed: {reason}";
        ChangedIn = decrees.Current;
    }

    private static string NoSnapshot(ulong id) => $"there is no snapshot {id}; rum snapshot list shows all snapshots.";
}
