using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.Core.Wire;

namespace Rum.Silo.StateMachine;

/// <summary>
/// The running recovery job and the history of recovered segments, and their section of a checkpoint.
/// </summary>
internal sealed class RecoveryTable(SiloTable silos, SegmentTable segments, ShardTable shards, SnapshotTable snapshots)
{
    private const int HistoryMax = 256;

    private readonly Queue<RecoveredSegment> _history = [];
    private ulong _recovered;

    public RecoveryJob? Job { get; private set; }

    /// <summary>The segments that were recovered last, oldest first.</summary>
    public IReadOnlyCollection<RecoveredSegment> History => _history;

    /// <summary>Whether a checkpoint needs this section.</summary>
    public bool HasState =>
        Job is not null
        || _history.Count > 0
        || segments.Losses.Count > 0
        || snapshots.Records.Any(static snapshot => snapshot.Damaged.Count > 0);

    /// <summary>Makes a job the running one, and reserves the capacity that its silos need.</summary>
    public void Start(RecoveryJob job)
    {
        Job = job;
        foreach (JobShard shard in job.Shards.Values)
            if (shard.Loader.Value != 0)
                silos[shard.Loader.Value].Loading += shard.Bytes;
    }

    /// <summary>Removes the running job and its reservations.</summary>
    public RecoveryJob Finish()
    {
        RecoveryJob job = Job!;
        Job = null;
        foreach (ushort silo in job.Silos.Keys)
            silos[silo].Loading = 0;
        return job;
    }

    public void AddRecovered(SegmentRecord segment, SnapshotRecord from, long timeMs)
    {
        _history.Enqueue(
            new RecoveredSegment(++_recovered, segment.Id, segment.Key, from.Label, timeMs, snapshots.NextNumber)
        );
        if (_history.Count > HistoryMax)
            _history.Dequeue();
    }

    public void Verify()
    {
        foreach ((ulong number, SegmentLoss loss) in segments.Losses)
        {
            SegmentRecord segment = segments[number];
            Invariant.Check(
                !loss.Blocked || (loss.IsDamaged && segment.Writer.Value == 0 && segment.Readers.Count == 0)
            );
            Invariant.Check(loss.Extents.Except(segment.Held).Runs.Count == 0);
        }
        foreach (SiloRecord silo in silos.Values)
        {
            long reserved = Job?.Shards.Values.Where(it => it.Loader == silo.Member.Id).Sum(static it => it.Bytes) ?? 0;
            Invariant.Check(silo.Loading == reserved && silo.Charged + reserved <= silo.Member.Capacity);
        }
    }

    public void Write(ref SpanWriter to)
    {
        to.PutList([.. _history], SnapshotShapes.Recovered);
        to.U32((uint)segments.Losses.Count);
        foreach ((ulong segment, SegmentLoss loss) in segments.Losses)
        {
            to.U64(segment);
            loss.Write(ref to);
            if (segments[segment].IsPublished)
                to.U64(segments[segment].RevertsTo.Value);
        }
        foreach (SnapshotRecord snapshot in snapshots.Records)
        {
            to.PutList([.. snapshot.Damaged], Shapes.Number);
            to.PutList([.. snapshot.Unsaved], Shapes.Number);
        }
        to.U64(Job?.Id ?? 0);
        Job?.Write(ref to);
    }

    public bool Read(ref SpanReader from)
    {
        foreach (RecoveredSegment recovered in from.GetList(SnapshotShapes.Recovered))
        {
            _history.Enqueue(recovered);
            _recovered = recovered.Number;
        }
        for (int left = from.Count(8); left > 0 && !from.Failed; left--)
        {
            if (!segments.TryGetValue(from.U64(), out SegmentRecord? segment))
                return false;
            segments.Losses[segment.Id.Value] = SegmentLoss.Read(ref from, Layout.ExtentsFor(segment.Size));
            if (segment.IsPublished)
                segment.RevertsTo = new SegmentId(from.U64());
        }
        foreach (SnapshotRecord snapshot in snapshots.Records)
        {
            snapshot.Damaged.UnionWith(from.GetList(Shapes.Number));
            snapshot.Unsaved.UnionWith(from.GetList(Shapes.Number));
        }
        ulong id = from.U64();
        if (id == 0)
            return !from.Failed && HasState;
        var job = RecoveryJob.Read(id, ref from);
        if (
            from.Failed
            || !job.Silos.Keys.All(silo => silos.TryGetValue(silo, out _))
            || !job.Shards.All(it =>
                it.Key < shards.Count && (it.Value.Loader.Value == 0 || job.Silos.ContainsKey(it.Value.Loader.Value))
            )
        )
            return false;
        Start(job);
        return true;
    }
}
