using System.Security.Cryptography;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Frames;
using Rum.FastPath.Keys;
using Rum.FastPath.Server;

namespace Rum.Silo.Snapshots;

/// <content>The cut: all silos hold acknowledgements, mark, let go.</content>
public sealed partial class SnapshotKeeper
{
    // A busy machine may need some tries; together they take half a minute.
    private const int TriesMax = 24;

    // What the steps may take together: less than what the silos bear.
    private const long CutNsMax = PageServer.HoldNsMax - 5_000_000;

    private async Task CutAsync(SnapshotInfo snapshot, CancellationToken stop)
    {
        string why = "";
        bool contended = false;
        for (int attempt = 1; attempt <= TriesMax && council.LeadsHere; attempt++)
        {
            if (contended)
                await TryDecideAsync(new HoldNamedSegments(), stop);
            if (membership.Map is not { } map)
                return;
            ulong cut = (drive?.Draw() ?? BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8))) | 1;
            (string? failure, ulong asOf, long heldNs) = await AsideAsync(() => TryCutAsync(cut, map.View, stop), stop);
            if (failure is null)
            {
                Result decided = await DecideAsync(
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
            await Task.Delay(TimeSpan.FromMilliseconds(Math.Min(2000, 25 << Math.Min(attempt, 7))), _time, stop);
            // Deleted, or cut by another one who led meanwhile: one more cut would take that one away from the silos
            // that are saving it.
            if (
                (await ListAsync(stop)).FirstOrDefault(it => it.Id == snapshot.Id)
                is not { State: SnapshotState.Cutting }
            )
                return;
        }
        if (!council.LeadsHere)
            return;
        LogFailed(snapshot.Name, why);
        await DecideAsync(
            new FailSnapshot(
                snapshot.Id,
                $"the silos found no common snapshot point in {TriesMax} attempts; the last one: {why}"
            ),
            stop
        );
    }

    private async Task<(string? Failure, ulong AsOf, long HeldNs)> TryCutAsync(
        ulong cut,
        ClusterView view,
        CancellationToken stop
    )
    {
        var silos = new List<CutSilo>();
        foreach (Member member in view.Members)
        {
            if (member.State == MemberState.Left || membership.PeerOf(member) is not { } peer)
                continue;
            if (member.State is MemberState.Silent or MemberState.Draining && !Serves(view, member.Id))
                continue;
            silos.Add(new CutSilo(peer, member.Incarnation, member.Name));
        }
        using var caller = new CutCaller(
            drive?.Driver
                ?? ProcessKeys.Seal(UdpDriver.Toward([.. silos.Select(static silo => UdpPeer.ToEndPoint(silo.Peer))])),
            () => NowNs
        );
        long start = NowNs,
            until = start + CutNsMax;
        string? failure = await TakeAsync(CutStep.Hold, until);
        ulong asOf = 0;
        if (failure is null)
        {
            using var patience = new CancellationTokenSource(TimeSpan.FromMilliseconds(CutNsMax / 1_000_000), _time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, patience.Token);
            try
            {
                // What was named before this is in the snapshot; what is named later can have no page that anybody saw
                // acknowledged.
                asOf = (await council.AskAsync(new ListSnapshots(), either.Token)).Decree;
            }
            catch (OperationCanceledException)
            {
                failure = "the council did not answer in time";
            }
        }
        failure ??= await TakeAsync(CutStep.Mark, until);
        failure ??= await TakeAsync(CutStep.Release, until);
        long held = NowNs - start;
        // Best effort: who doesn't hear it lets go by itself, and keeps the cut until the next one.
        if (failure is not null)
            _ = await TakeAsync(CutStep.Void, NowNs + 10_000_000);
        return (failure, asOf, held);

        ValueTask<string?> TakeAsync(CutStep step, long untilNs)
        {
            if (drive is null)
                return new(caller.Take(step, cut, silos, view.FrameGeneration, view.Decree, untilNs));
            caller.Begin(step, cut, silos, view.FrameGeneration, view.Decree, untilNs);
            return new(drive.EndAsync(caller));
        }
    }

    private static bool Serves(ClusterView view, SiloId silo) =>
        view.Shards.Any(shard =>
            shard.State == ShardState.Served && shard.Replicas.Any(replica => replica.Silo == silo)
        );
}
