using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.Core.Wire;

namespace Rum.Silo.StateMachine;

/// <summary>
/// A silo that stops while it has the last copy of some pages leaves the ring, so that the others copy them. Unlike a
/// drained silo it keeps its vote and its snapshots, and its next incarnation gets its shards back.
/// </summary>
internal sealed class Handovers(DecreeCounter decrees, SiloTable silos, ShardTable shards, StopPermits permits)
{
    public Result Execute(HandOver command)
    {
        if (silos.FindIncarnation(command.Silo.Silo, command.Silo.Incarnation) is not { } silo)
            return decrees.Refuse(RumError.StaleView, SiloTable.Replaced(command.Silo.Silo));
        if (!silo.IsStopping)
        {
            silo.IsStopping = true;
            shards.CancelCopiesTo(silo);
        }
        int[] last = Array.FindAll(shards.On(silo.Member.Id), it => IsLastCopy(silo, it));
        if (last.Length == 0 || permits.IsUnconditional(silo.Member.Id))
            return decrees.Done();
        string what = last.Length == 1 ? "1 shard has its last copy" : $"{last.Length} shards have their last copy";
        var capacity = new CopyCapacity(silos, shards);
        if (capacity.Silos == 0)
            return decrees.Refuse(RumError.OutOfMemory, $"{what} here, and no other silo that offers memory stays");
        long free = capacity.Free;
        if (!capacity.TryAdd(last, 1, out long needed))
        {
            silos.ContendReservations();
            return decrees.Refuse(
                RumError.OutOfMemory,
                $"{what} here, and the other silos have {ByteText.Format(free)} free for {ByteText.Format(needed)}"
            );
        }
        // The ring would give some of its shards to the others that stop.
        SetHandsOver(silos.Values.Where(static it => it.IsStopping), true);
        return decrees.Refuse(RumError.Pending, $"{what} here");
    }

    /// <summary>After the loss of a majority, the silos may be other incarnations.</summary>
    public void Refound() => SetHandsOver(silos.Values, false);

    public void Write(ref SpanWriter to) =>
        to.PutList([.. from silo in silos.Values where silo.HandsOver select silo.Member.Id], Shapes.SiloNumber);

    public bool Read(ref SpanReader from)
    {
        foreach (SiloId id in from.GetList(Shapes.SiloNumber))
        {
            if (!silos.TryGetValue(id.Value, out SiloRecord? silo))
                return false;
            silo.HandsOver = true;
        }
        return !from.Failed;
    }

    private void SetHandsOver(IEnumerable<SiloRecord> some, bool on)
    {
        SiloRecord[] changed = [.. some.Where(it => it.HandsOver != on)];
        Array.ForEach(changed, it => it.HandsOver = on);
        if (changed.Length > 0)
            shards.MembersChanged();
    }

    // Pinned shards cannot move.
    private bool IsLastCopy(SiloRecord silo, int index) =>
        shards[index] is { State: ShardState.Served, Held: > 0, PinnedTo.Count: 0 } shard
        && shard.Learner != silo.Member.Id
        && !Array.Exists(shard.Replicas, it =>
            it.State == ReplicaState.InSync && silos.IsResponsive(it) && !silos[it.Silo.Value].IsStopping
        );
}
