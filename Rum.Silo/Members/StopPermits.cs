using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Wire;

namespace Rum.Silo.StateMachine;

/// <summary>Lets silos that share shards, or that the quorum needs, stop only one after the other.</summary>
internal sealed class StopPermits(DecreeCounter decrees, SiloTable silos, SeatTable seats, ShardTable shards)
{
    // By silo. The entry of an incarnation that has ended means nothing and is not part of the state.
    private readonly SortedDictionary<ushort, StopPermit> _permits = [];

    public IEnumerable<StopPermit> Current =>
        _permits.Count == 0
            ? []
            : _permits.Values.Where(it => silos.FindIncarnation(it.Silo, it.Incarnation) is not null);

    public Result Execute(PermitStop ask)
    {
        if (Objection(ask, Absences.None) is { } refusal)
            return refusal;
        // A renewal does not prolong the shutdown of the whole cluster.
        if (silos.FindIncarnation(ask.Silo, ask.Incarnation) is not null && !IsUnconditional(ask.Silo))
            Grant(new StopPermit(ask.Silo, ask.Incarnation, decrees.Current, false));
        return decrees.Done();
    }

    public Result PermitAll()
    {
        foreach (Member silo in silos.Values.Where(static it => it.Up).Select(static it => it.Member))
            Grant(new StopPermit(silo.Id, silo.Incarnation, decrees.Current, true));
        return decrees.Done();
    }

    public Result Execute(ExpireStop expire)
    {
        if (!Current.Any(it => it.Silo == expire.Silo && it.GrantedIn == expire.GrantedIn))
            return decrees.Done();
        _permits.Remove(expire.Silo.Value);
        silos[expire.Silo.Value].MayStop = false;
        shards.SettleWaiting();
        return decrees.Done();
    }

    /// <summary>Whether an operator shuts the whole cluster down.</summary>
    public bool IsUnconditional(SiloId silo) => Current.Any(it => it.Silo == silo && it.Unconditional);

    /// <summary>Why the silo must not stop now; null if it may.</summary>
    public Result? Objection(PermitStop ask, Absences absent)
    {
        if (!silos.TryGetValue(ask.Silo.Value, out SiloRecord? silo) || silo.Member.Incarnation != ask.Incarnation)
            return decrees.Refuse(RumError.StaleView, SiloTable.Replaced(ask.Silo));
        if (IsUnconditional(ask.Silo))
            return null;
        HashSet<SiloId> leaving = [.. Current.Select(static it => it.Silo), .. absent.Stopping];
        leaving.Remove(ask.Silo);
        string? why = CostInPages(ask.Silo, leaving, absent) ?? CostInVotes(silo, leaving, absent);
        return why is null ? null : decrees.Refuse(RumError.Pending, why);
    }

    public void Write(ref SpanWriter to)
    {
        StopPermit[] permits = [.. Current];
        to.U32((uint)permits.Length);
        foreach (StopPermit permit in permits)
        {
            to.U16(permit.Silo.Value);
            to.U64(permit.Incarnation.Value);
            to.U64(permit.GrantedIn);
            to.Bool(permit.Unconditional);
        }
    }

    public bool Read(ref SpanReader from)
    {
        for (int left = from.Count(2 + 8 + 8 + 1); left > 0; left--)
        {
            var permit = new StopPermit(new SiloId(from.U16()), new Incarnation(from.U64()), from.U64(), from.Bool());
            if (silos.FindIncarnation(permit.Silo, permit.Incarnation) is null)
                return false;
            Grant(permit);
        }
        return !from.Failed;
    }

    private void Grant(StopPermit permit)
    {
        _permits[permit.Silo.Value] = permit;
        silos[permit.Silo.Value].MayStop = !permit.Unconditional;
    }

    // Empty shards count as shared too: a program may store pages in one before both silos have stopped.
    private string? CostInPages(SiloId silo, HashSet<SiloId> leaving, Absences absent)
    {
        int onlyCopies = 0;
        for (int i = 0; i < shards.Count; i++)
        {
            ShardRecord shard = shards[i];
            if (shard.State != ShardState.Served || !Array.Exists(shard.Replicas, it => it.Silo == silo))
                continue;
            bool hasOtherCopy = false;
            foreach (Replica other in shard.Replicas.Where(it => it.Silo != silo))
            {
                if (leaving.Contains(other.Silo))
                    return $"silo {NameOf(other.Silo)} shares shards with it and is about to stop";
                hasOtherCopy |=
                    other.State == ReplicaState.InSync
                    && silos.IsResponsive(other)
                    && !absent.Unresponsive.Contains(other.Silo);
            }
            bool inSync = Array.Exists(shard.Replicas, it => it.Silo == silo && it.State == ReplicaState.InSync);
            if (shard.Held > 0 && inSync && !hasOtherCopy)
                onlyCopies++;
        }
        return onlyCopies == 0 ? null : $"{onlyCopies} shards in use have their only copy there";
    }

    private string? CostInVotes(SiloRecord silo, HashSet<SiloId> leaving, Absences absent)
    {
        if (!seats.IsSeated(silo))
            return null;
        SiloId[] others =
        [
            .. from voter in silos.Values
            where voter != silo && seats.IsSeated(voter)
            where voter.Member.State is MemberState.Up or MemberState.Draining
            where !absent.NotVoting.Contains(voter.Seat) && !absent.Unresponsive.Contains(voter.Member.Id)
            select voter.Member.Id,
        ];
        int quorum = (seats.Council.Count / 2) + 1;
        return others.Length < quorum ? StopPermit.QuorumObjection
            : others.Count(it => !leaving.Contains(it)) < quorum
                ? $"silo {NameOf(others.First(leaving.Contains))} is about to stop, and the quorum needs one of the two"
            : null;
    }

    private string NameOf(SiloId silo) => silos[silo.Value].Member.Name;
}
