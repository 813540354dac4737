using System.Security.Cryptography;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Frames;
using Rum.FastPath.Keys;
using Rum.FastPath.Server;
using Rum.Silo.Council;

namespace Rum.Silo.Snapshots;

/// <content>The cut: all silos hold acknowledgements, mark, let go.</content>
internal sealed partial class SnapshotKeeper
{
    // A busy machine may need some tries; together they take half a minute.
    private const int TriesMax = 24;

    // The steps must end so long before the silos let go.
    private const long MarginNs = 5_000_000;

    // Enough for the handshakes with a distant silo.
    private const long ProbeNsMax = 1_000_000_000;

    // Three steps, and one round trip to spare.
    private const int RoundTripsPerHold = 4;

    // The leader does, unless it is a witness: that may be far from the silos whose writes wait.
    private async Task<bool> CoordinatesAsync(CancellationToken stop)
    {
        IReadOnlyList<Member> members = membership.Map!.View.Members;
        Member? deputy = members.FirstOrDefault(static it => it is { State: MemberState.Up, Capacity: > 0 });
        if (
            deputy is null
            || (!council.LeadsHere && deputy.Id != membership.Id)
            || !members.Any(static it => it is { Council: true, Capacity: 0 })
            || await council.AskAsync(new Describe { WithDetails = false }, stop)
                is not StatusAnswer { Status: var status }
        )
            return council.LeadsHere;
        SiloId? leader = status.Council.FirstOrDefault(static it => it.Leads)?.Seat.Silo;
        bool delegates =
            members.Any(it => it.Id == leader && it.Capacity == 0)
            && status.Members.Any(it => it.Member.Id == deputy.Id && it.SilentMs == 0);
        return delegates ? deputy.Id == membership.Id : council.LeadsHere;
    }

    private async Task CutAsync(SnapshotInfo snapshot, CancellationToken stop)
    {
        string why = "";
        bool contended = false;
        for (int attempt = 1; attempt <= TriesMax && await CoordinatesAsync(stop); attempt++)
        {
            long begunNs = NowNs;
            if (membership.Map is not { } map)
                return;
            ulong cut = (drive?.Draw() ?? BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8))) | 1;
            (string? failure, ulong asOf, long heldNs) = await AsideAsync(
                () => TryCutAsync(snapshot.Id, cut, map.View, contended, stop),
                stop
            );
            if (failure is null)
            {
                Result decided = await council.DecideAsync(
                    new CutSnapshot(snapshot.Id, cut, asOf, map.Decree, (uint)(heldNs / 1000)),
                    stop
                );
                if (decided.Error == RumError.None)
                {
                    LogCut(snapshot.Name, heldNs / 1e6, attempt);
                    return;
                }
                failure = decided.Message;
                contended |= ReleasedWording.IsNamedChange(decided);
            }
            why = failure;
            long pauseMs = Math.Min(2000, 25 << Math.Min(attempt, 7)) - ((NowNs - begunNs - heldNs) / 1_000_000);
            await Task.Delay(TimeSpan.FromMilliseconds(Math.Max(1, pauseMs)), _time, stop);
            // Deleted, or cut by another one who led meanwhile: one more cut would take that one away from the silos
            // that are saving it.
            if (
                (await ListAsync(stop)).FirstOrDefault(it => it.Id == snapshot.Id)
                is not { State: SnapshotState.Cutting }
            )
                return;
        }
        if (!await CoordinatesAsync(stop))
            return;
        LogFailed(snapshot.Name, why);
        await council.DecideAsync(
            new FailSnapshot(
                snapshot.Id,
                $"the silos found no common snapshot point in {TriesMax} attempts; the last one: {why}"
            ),
            stop
        );
    }

    private async Task<(string? Failure, ulong AsOf, long HeldNs)> TryCutAsync(
        ulong snapshot,
        ulong cut,
        ClusterView view,
        bool contended,
        CancellationToken stop
    )
    {
        HashSet<SiloId> serving =
        [
            .. from shard in view.Shards
            where shard.State == ShardState.Served
            from it in shard.Replicas
            select it.Silo,
        ];
        var silos = new List<CutSilo>();
        foreach (Member member in view.Members)
        {
            if (serving.Contains(member.Id) && membership.PeerOf(member) is { } peer)
                silos.Add(new CutSilo(peer, member.Incarnation, member.Name));
        }
        if (silos.Count == 0)
            return (null, (await council.AskAsync(new ListSnapshots(), stop)).Decree, 0);
        using var caller = new CutCaller(
            drive?.Driver
                ?? ProcessKeys.Seal(UdpDriver.Toward([.. silos.Select(static silo => UdpPeer.ToEndPoint(silo.Peer))])),
            () => NowNs
        );
        // Voiding a point that does not exist changes nothing. The first exchange may include handshakes.
        string? failure = null;
        long roundTripNs = long.MaxValue;
        for (int probe = 0; probe < 2 && failure is null && roundTripNs > MarginNs; probe++)
        {
            long sentNs = NowNs;
            failure = await TakeAsync(CutStep.Void, sentNs + ProbeNsMax, cut ^ 2);
            roundTripNs = Math.Min(roundTripNs, NowNs - sentNs);
        }
        if (failure is not null)
            return (failure, 0, 0);
        caller.HoldNs = Math.Min(PageServer.HoldNsMax + (RoundTripsPerHold * roundTripNs), PageServer.DistantHoldNsMax);

        // The council is asked before the hold, because its quorum may be far away. It refuses the point if a named
        // segment has changed since this answer.
        if (contended)
            await council.DecideAsync(new HoldNamedSegments(), stop);
        if (
            await council.AskAsync(new ListSnapshots(), stop) is not SnapshotsAnswer { Decree: var asOf } list
            || !list.Snapshots.Any(it => it.Id == snapshot && it.State == SnapshotState.Cutting)
        )
            return ("the council no longer waits for it", 0, 0);

        long start = NowNs,
            until = start + caller.HoldNs - MarginNs;
        failure = await TakeAsync(CutStep.Hold, until, cut);
        failure ??= await TakeAsync(CutStep.Mark, until, cut);
        failure ??= await TakeAsync(CutStep.Release, until, cut);
        long held = NowNs - start;
        // Best effort: who doesn't hear it lets go by itself, and keeps the cut until the next one.
        if (failure is not null)
            _ = await TakeAsync(CutStep.Void, NowNs + 10_000_000, cut);
        return (failure, asOf, held);

        ValueTask<string?> TakeAsync(CutStep step, long untilNs, ulong point)
        {
            if (drive is null)
                return new(caller.Take(step, point, silos, view.FrameGeneration, view.Decree, untilNs));
            caller.Begin(step, point, silos, view.FrameGeneration, view.Decree, untilNs);
            return new(drive.EndAsync(caller));
        }
    }
}
