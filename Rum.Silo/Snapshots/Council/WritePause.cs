using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.Core.Wire;

namespace Rum.Silo.StateMachine;

/// <summary>
/// The named segments that must not be written, because a stopping silo's snapshot is the last that can save them: the
/// stops take the only copy of one of their extents, or the quorum. A segment is paused on all silos, because it
/// returns from a snapshot as a whole.
/// </summary>
/// <remarks>
/// Every change makes a new view, a silo fetches the paused segments before it serves a view, and a snapshot point
/// needs the current view on all silos. So no write to a paused segment follows a later snapshot point.
/// </remarks>
internal sealed class WritePause(
    DecreeCounter decrees,
    SiloTable silos,
    SeatTable seats,
    SegmentTable segments,
    ShardTable shards,
    SnapshotTable snapshots,
    SnapshotCopies copies,
    LossAssessor assessor
)
{
    // By segment: the lowest number of a snapshot that has all its writes.
    private readonly SortedDictionary<ulong, ulong> _paused = [];
    private bool _total;
    private ulong _changedIn;

    // At least the highest of those numbers.
    private ulong _needed;

    public bool IsActive => _total || _paused.Count > 0;

    private IEnumerable<SiloRecord> Stopping => silos.Values.Where(static it => it.IsStopping);

    public Result Execute(BeginStop stop)
    {
        if (silos.FindIncarnation(stop.Silo.Silo, stop.Silo.Incarnation) is not { } silo)
            return decrees.Refuse(RumError.StaleView, SiloTable.Replaced(stop.Silo.Silo));
        silo.IsStopping = true;
        (bool, int) before = (_total, _paused.Count);
        ulong next = snapshots.UnderWay is { State: SnapshotState.Cutting } it ? it.Id : snapshots.NextNumber;
        _total |= !KeepsQuorum(stop.Missing);
        HashSet<int> leaving = ShardsWithoutCopy(stop.Missing);
        leaving.RemoveWhere(index => !shards[index].Replicas.Any(copy => silos[copy.Silo.Value].IsStopping));
        foreach (SegmentRecord segment in _total || leaving.Count > 0 ? segments.Values : [])
        {
            if (segment.IsNamed && (_total || Uses(segment, leaving)))
                _paused.TryAdd(segment.Id.Value, next);
        }
        if ((_total, _paused.Count) != before)
        {
            _needed = next;
            Changed();
        }
        return decrees.Done();
    }

    public Result Execute(ResumeWrites resume)
    {
        if (!CanResume(resume.Missing))
            return decrees.Done();
        foreach (ulong number in Resumable(resume.Missing).ToArray())
            _paused.Remove(number);
        _total = false;
        Changed();
        return decrees.Done();
    }

    /// <summary>Whether <see cref="ResumeWrites"/> would change anything.</summary>
    public bool CanResume(MissingSilos missing) => _total ? KeepsQuorum(missing) : Resumable(missing).Any();

    /// <summary>
    /// Silos that fell silent during their stop, and that alone hold no page newer than what the other disks can
    /// restore. The last silos of a shutdown have no quorum to leave by, and recovery need not wait for their return.
    /// </summary>
    public Member[] StoppedWithAllSaved() =>
        [.. Stopping.Select(static it => it.Member).Where(it => it.State == MemberState.Silent && IsAllSavedOf(it.Id))];

    /// <summary>Whether a command must wait, because the last snapshot would lack its effect.</summary>
    public bool Delays(Command command) =>
        command switch
        {
            Allocate it => _total && it.Key != UInt128.Zero,
            CommitClone it => _total && it.Key != UInt128.Zero,
            CommitRestore or FreeForRestore => _total,
            PublishDraft it => _total || IsLeaving(it.Draft),
            Resize it => _paused.ContainsKey(it.Segment.Value),
            _ => false,
        };

    /// <summary>Whether a segment has been paused since before a snapshot, which then has all its writes.</summary>
    public bool HasLastedSince(ulong segment, ulong snapshot) =>
        _paused.TryGetValue(segment, out ulong first) && first <= snapshot;

    public WritePauseAnswer Answer(GetWritePause get) =>
        new(
            decrees.Current,
            decrees.ViewDecree,
            _changedIn,
            _total,
            IsActive && !snapshots.Complete.Any(it => it.Info.Id >= _needed && !it.IsPartial) ? _needed : 0,
            get.Known >= _changedIn
                ? []
                : [.. _paused.Keys.Where(it => it > get.After).Take(WritePauseAnswer.SegmentsMax)]
        );

    /// <summary>After the loss of a majority, the silos may be other incarnations and know other pauses.</summary>
    public void Refound()
    {
        foreach (SiloRecord silo in silos.Values)
            silo.IsStopping = false;
        Changed();
    }

    public void Write(ref SpanWriter to)
    {
        to.Bool(_total);
        to.U64(_changedIn);
        to.U64(_needed);
        to.PutList([.. Stopping.Select(static it => it.Member.Id)], Shapes.SiloNumber);
        to.U32((uint)_paused.Count);
        foreach ((ulong segment, ulong snapshot) in _paused)
        {
            to.U64(segment);
            to.U64(snapshot);
        }
    }

    public bool Read(ref SpanReader from)
    {
        (_total, _changedIn, _needed) = (from.Bool(), from.U64(), from.U64());
        foreach (SiloId id in from.GetList(Shapes.SiloNumber))
        {
            if (!silos.TryGetValue(id.Value, out SiloRecord? silo))
                return false;
            silo.IsStopping = true;
        }
        for (int left = from.Count(8 + 8); left > 0; left--)
            _paused[from.U64()] = from.U64();
        return !from.Failed;
    }

    // A segment that lacks pages stays paused only while it has a snapshot to return to, or may still get one.
    private IEnumerable<ulong> Resumable(MissingSilos missing)
    {
        HashSet<int> unavailable = ShardsWithoutCopy(missing);
        bool isSaving = Stopping.Any(it => !missing.Unresponsive.Contains(it.Member.Id));
        foreach ((ulong number, ulong first) in _paused)
        {
            bool stays =
                segments.TryGetValue(number, out SegmentRecord? segment)
                && (Uses(segment, unavailable) || assessor.LostExtents(segment).Runs.Count > 0)
                && (isSaving || snapshots.HoldingWhole(segment.Id).Any(it => it.Info.Id >= first));
            if (!stays)
                yield return number;
        }
    }

    // Publishing such a draft would replace a saved version by one that is about to be lost.
    private bool IsLeaving(SegmentId draft) =>
        Stopping.Any()
        && segments.TryGetValue(draft.Value, out SegmentRecord? segment)
        && Uses(segment, ShardsWithoutCopy(MissingSilos.None));

    private bool IsAllSavedOf(SiloId silo)
    {
        HashSet<int> alone = ShardsWithoutCopy(MissingSilos.None);
        alone.RemoveWhere(index => !shards[index].Replicas.Any(copy => copy.Silo == silo));
        return alone.Count > 0
            && segments
                .Values.Where(it => it.IsNamed && Uses(it, alone))
                .All(it =>
                    _paused.TryGetValue(it.Id.Value, out ulong first) && copies.Restoring(it.Id)?.Info.Id >= first
                );
    }

    private bool KeepsQuorum(MissingSilos missing) =>
        silos.Values.Count(it =>
            seats.IsSeated(it) && Remains(it, missing) && !missing.NotVoting.Contains(it.Member.Id)
        )
        > seats.Council.Count / 2;

    // Served shards in use that have no in-sync replica on a silo that remains.
    private HashSet<int> ShardsWithoutCopy(MissingSilos missing) =>
        [
            .. from index in Enumerable.Range(0, shards.Count)
            where shards[index] is { State: ShardState.Served, Held: > 0 }
            let inSync = shards[index].Replicas.Where(static it => it.State == ReplicaState.InSync)
            where !inSync.Any(it => Remains(silos[it.Silo.Value], missing))
            select index,
        ];

    private static bool Remains(SiloRecord silo, MissingSilos missing) =>
        silo is { IsStopping: false, Member.State: MemberState.Up or MemberState.Draining }
        && !missing.Unresponsive.Contains(silo.Member.Id);

    private bool Uses(SegmentRecord segment, HashSet<int> some) =>
        some.Count > 0 && segment.Held.All().Any(extent => some.Contains(shards.ShardOf(segment, extent).Value));

    private void Changed()
    {
        _changedIn = decrees.Current;
        decrees.ViewChanged();
    }
}
