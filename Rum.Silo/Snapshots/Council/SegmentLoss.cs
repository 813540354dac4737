using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Wire;

namespace Rum.Silo.StateMachine;

/// <summary>What recovery knows about a segment that has lost pages, beyond the state of its shards.</summary>
internal sealed class SegmentLoss
{
    /// <summary>Held extents whose pages are lost although their shards may be served again.</summary>
    public ExtentRuns Extents = new();

    /// <summary>
    /// Whether silos may have loaded a part of <see cref="Extents"/>. Invariant: then no session has the segment open.
    /// Otherwise the replicas of served shards answer Lost for these extents.
    /// </summary>
    public bool Blocked;

    /// <summary>The snapshot that an operator chose, 0 for none.</summary>
    public ulong Forced;

    /// <summary>By snapshot. Forgotten when a silo joins, because it brings a disk and memory.</summary>
    public SortedDictionary<ulong, RecoveryVerdict> Verdicts = [];

    /// <summary>Why the last attempt failed.</summary>
    public string Reason = "";

    public bool IsDamaged => Extents.Runs.Count > 0;

    public void Write(ref SpanWriter to)
    {
        Extents.Write(ref to);
        to.Bool(Blocked);
        to.U64(Forced);
        to.String(Reason);
        to.U32((uint)Verdicts.Count);
        foreach ((ulong snapshot, RecoveryVerdict verdict) in Verdicts)
        {
            to.U64(snapshot);
            to.U8((byte)verdict);
        }
    }

    public static SegmentLoss Read(ref SpanReader from, long extents)
    {
        var loss = new SegmentLoss();
        ExtentRuns.TryRead(ref from, extents, out loss.Extents);
        (loss.Blocked, loss.Forced, loss.Reason) = (from.Bool(), from.U64(), from.String());
        for (int left = from.Count(9); left > 0; left--)
            loss.Verdicts[from.U64()] = (RecoveryVerdict)from.UpTo((byte)RecoveryVerdict.Newer);
        return loss;
    }
}
