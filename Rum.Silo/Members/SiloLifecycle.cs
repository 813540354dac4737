using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>Silos join, restart, fall silent, are drained and leave; their shards follow.</summary>
internal sealed class SiloLifecycle(
    DecreeCounter decrees,
    ClusterPolicy policy,
    SiloTable silos,
    SeatTable seats,
    DropQueues drops,
    ShardTable shards,
    SnapshotTable snapshots,
    RepairPlanner repairs
)
{
    public Result Execute(Join join)
    {
        Member silo = join.Silo with { State = MemberState.Up };
        if (silo.Name.Length == 0)
            silo = silo with { Name = silo.Endpoint };
        if (silo.Incarnation.Value == 0 || silo.Endpoint.Length == 0 || silo.Capacity < 0)
        {
            return JoinRefused(
                RumError.InvalidArgument,
                $"silo '{silo.Name}' must give a non-zero incarnation, its endpoint and a capacity of 0 or more."
            );
        }
        string[] names = [silo.Name, silo.Endpoint, silo.Http, silo.SharedMemory, silo.HostId, silo.Mac, silo.Label];
        if (names.Any(static name => name.Length > CouncilLimits.NameMax))
        {
            return JoinRefused(
                RumError.InvalidArgument,
                $"a silo's name, addresses and labels have at most {CouncilLimits.NameMax} characters each."
            );
        }

        SiloRecord? known = silos.FindByName(silo.Name);
        if (known is not null && known.Member.Incarnation == silo.Incarnation)
        {
            if (known.Up)
                return new JoinResult(RumError.None, "", decrees.Current, known.Member.Id);
            return JoinRefused(
                RumError.StaleView,
                $"this incarnation of silo '{silo.Name}' has left the cluster; restart the silo."
            );
        }
        if (known is not null && known.PastIncarnations.Contains(silo.Incarnation))
        {
            return JoinRefused(
                RumError.StaleView,
                $"this incarnation of silo '{silo.Name}' was replaced by a later one; stop it, or restart it."
            );
        }
        if (known is null && silos.IsFull)
            return JoinRefused(RumError.InvalidArgument, "the cluster has used up its 65,534 silo numbers.");

        // One endpoint is one process: whoever was known there before is no more.
        foreach (SiloRecord other in silos.Values)
        {
            if (other != known && other.Up && other.Member.Endpoint == silo.Endpoint)
                End(other);
        }
        if (known is null)
        {
            known = silos.Add(silo);
        }
        else
        {
            if (known.Up)
                End(known);
            known.RetireIncarnation();
            known.Member = silo with { Id = known.Member.Id };
            // Until it offers its disk anew: it may have another one.
            if (!seats.IsSeated(known))
                known.Seat = 0;
        }
        shards.MembersChanged();
        return new JoinResult(RumError.None, "", decrees.Current, known.Member.Id);
    }

    public Result Execute(Leave leave)
    {
        if (!silos.TryGetValue(leave.Silo.Value, out SiloRecord? silo))
            return decrees.Refuse(RumError.UnknownSilo, $"{leave.Silo} is not a member of the cluster.");
        if (silo.Member.Incarnation != leave.Incarnation)
            return decrees.Refuse(
                RumError.StaleView,
                $"that incarnation of silo {silo.Member.Name} has been replaced."
            );
        if (silo.Up)
        {
            End(silo);
            shards.MembersChanged();
        }
        return decrees.Done();
    }

    public Result Execute(GiveUpSilo command)
    {
        (SiloId id, Incarnation incarnation) = command.Silo;
        if (
            silos.TryGetValue(id.Value, out SiloRecord? silo)
            && silo.Member.State is MemberState.Up or MemberState.Draining
        )
            return decrees.Refuse(
                RumError.InvalidArgument,
                $"silo {silo.Member.Name} is not marked dead, so nothing was changed. If it runs, use rum silo drain. "
                    + "If not, run rum silo remove without --accept-loss first."
            );
        Result left = Execute(new Leave(id, incarnation));
        if (left.Error == RumError.None)
            snapshots.ForgetDisk(id, "given up");
        return left;
    }

    public Result Execute(Suspect suspect)
    {
        if (silos.FindIncarnation(suspect.Silo, suspect.Incarnation) is not { } silo)
            return decrees.Refuse(RumError.StaleView, SiloTable.Replaced(suspect.Silo));
        return MarkSilent([silo]);
    }

    public Result Execute(SuspectTogether suspect) =>
        MarkSilent([
            .. suspect
                .Silos.Select(missed => silos.FindIncarnation(missed.Silo, missed.Incarnation))
                .OfType<SiloRecord>(),
        ]);

    public Result Execute(Resume resume)
    {
        if (silos.FindIncarnation(resume.Silo, resume.Incarnation) is not { } silo)
            return decrees.Refuse(RumError.StaleView, SiloTable.Replaced(resume.Silo));
        if (silo.Member.State != MemberState.Silent)
            return decrees.Done();
        silo.Member = silo.Member with { State = MemberState.Up };
        // Others that it shares shards with may still be missed: it goes on without them.
        shards.WithdrawSilent();
        shards.MembersChanged();
        if (policy.Level >= FeatureLevel.V04)
            shards.CancelStandIns(resume.Silo);
        return decrees.Done();
    }

    public Result Execute(Drain drain)
    {
        if (!silos.TryGetValue(drain.Silo.Value, out SiloRecord? silo) || !silo.Up)
            return decrees.Refuse(
                RumError.UnknownSilo,
                $"{drain.Silo} is not in the cluster now; rum status lists those that are."
            );
        if (drain.On && seats.IsSeated(silo) && seats.Council.Count == 1)
            return decrees.Refuse(
                RumError.InvalidArgument,
                $"silo {silo.Member.Name} is the only voter: start another silo with a data directory, "
                    + $"and drain this one when the council has grown."
            );
        MemberState state = drain.On ? MemberState.Draining : MemberState.Up;
        if (silo.Member.State == state)
            return decrees.Done();
        silo.Member = silo.Member with { State = state };
        shards.MembersChanged();
        LeaveWhenDrained();
        return decrees.Done();
    }

    public Result Execute(BypassSilo bypass)
    {
        if (!silos.TryGetValue(bypass.Silo.Value, out SiloRecord? silo) || silo.Takes)
            return decrees.Refuse(RumError.InvalidArgument, $"{bypass.Silo} is not draining; use rum silo drain.");
        shards.Bypass(silo);
        LeaveWhenDrained();
        return decrees.Done();
    }

    public Result Execute(DeclineRepairs decline)
    {
        if (silos.FindIncarnation(decline.Silo.Silo, decline.Silo.Incarnation) is not { } silo)
            return decrees.Refuse(RumError.StaleView, SiloTable.Replaced(decline.Silo.Silo));
        if (decline.Sequence <= silo.Declines.Sequence)
            return decrees.Done();
        silo.Declines = (decline.On, decline.Sequence);
        if (decline.On)
            shards.CancelRepairsOn(silo);
        shards.SettleWaiting();
        return decrees.Done();
    }

    public Result Execute(CaughtUp one) =>
        Execute(new CaughtUpTogether(new SiloLife(one.Silo, one.Incarnation), [(one.Shard, one.Epoch)]));

    public Result Execute(CaughtUpTogether report)
    {
        (SiloId silo, Incarnation incarnation) = report.Silo;
        if (silos.FindIncarnation(silo, incarnation) is null)
            return decrees.Refuse(RumError.StaleView, SiloTable.Replaced(silo));
        bool promoted = false;
        foreach ((ShardId shard, uint epoch) in report.Shards)
            promoted |= shards.Promote(new CaughtUp(silo, incarnation, shard, epoch));
        if (promoted)
            LeaveWhenDrained();
        return decrees.Done();
    }

    public Result Execute(Dropped dropped)
    {
        if (!silos.TryGetValue(dropped.Silo.Value, out SiloRecord? silo))
            return decrees.Refuse(RumError.UnknownSilo, $"{dropped.Silo} is not a member of the cluster.");
        if (!silo.Up || silo.Member.Incarnation != dropped.Incarnation)
            return decrees.Refuse(RumError.StaleView, $"that incarnation of silo {silo.Member.Name} was replaced.");
        if (drops.Confirm(silo, dropped.UpTo))
        {
            shards.SettleWaiting();
            LeaveWhenDrained();
        }
        return decrees.Done();
    }

    public Result Execute(ReserveSparse reserve)
    {
        if (silos.FindIncarnation(reserve.Silo, reserve.Incarnation) is not { } silo)
            return decrees.Refuse(RumError.StaleView, SiloTable.Replaced(reserve.Silo));
        if (reserve.Sequence <= silo.ReservedBy)
            return decrees.Done();
        long before = silo.Reserved,
            bytes = Math.Max(reserve.Used, Math.Min(reserve.Wanted, silo.Unallocated));
        (silo.Reserved, silo.ReservedBy) = (Math.Clamp(bytes, 0, silo.Member.Capacity), reserve.Sequence);
        silo.ReservationIsContended = false;
        if (silo.Reserved < before)
            shards.SettleWaiting();
        return decrees.Done();
    }

    /// <summary>
    /// An emptied silo leaves once no snapshot needs its disk: this decree is what makes it safe to stop.
    /// </summary>
    public void LeaveWhenDrained()
    {
        bool left = false;
        foreach (SiloRecord silo in silos.Census.Draining)
        {
            if (shards.HasExtentsOn(silo.Member.Id))
                continue;
            if (policy.Level >= FeatureLevel.V03 && repairs.NeedsDiskOf(silo.Member.Id))
            {
                // The other silos then copy its parts.
                snapshots.Announce();
                continue;
            }
            End(silo);
            if (policy.Level >= FeatureLevel.V03)
                snapshots.ForgetDisk(silo.Member.Id, "drained");
            left = true;
        }
        if (left)
            shards.MembersChanged();
    }

    private Result MarkSilent(SiloRecord[] missed)
    {
        if (Array.TrueForAll(missed, static silo => silo.Member.State == MemberState.Silent))
            return decrees.Done();
        foreach (SiloRecord silo in missed)
        {
            silo.Member = silo.Member with { State = MemberState.Silent };
            snapshots.FailUnsavedBy(silo);
        }
        shards.WithdrawSilent();
        shards.MembersChanged();
        return decrees.Done();
    }

    /// <summary>The silo's present incarnation is over: what it held is gone, and so is what it had to drop.</summary>
    private void End(SiloRecord silo)
    {
        silo.Member = silo.Member with { State = MemberState.Left };
        shards.WithdrawEnded(silo);
        snapshots.FailUnsavedBy(silo);
        silo.Charged = 0;
        silo.EndGrants();
        drops.Forget(silo);
        decrees.ViewChanged();
    }

    private JoinResult JoinRefused(RumError error, string message) => new(error, message, decrees.Current, default);
}
