using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Server;
using Rum.Silo.Snapshots.Files;
using Rum.Silo.StateMachine;
using Rum.Simulation.Client;
using Rum.Simulation.Cluster;

namespace Rum.Simulation.Recovery;

/// <summary>Reads snapshots from the simulated disks, and compares them with the list and with the models.</summary>
internal sealed class DiskAudit(CouncilMachine council, SimulatedCluster cluster, RecoveryChecks checks)
{
    private readonly PageBlock _block = new();

    public IEnumerable<SnapshotInfo> Complete =>
        ((SnapshotsAnswer)council.Query(new ListSnapshots())).Snapshots.Where(static it =>
            it is { State: SnapshotState.Complete, IsIncomplete: false }
        );

    public IEnumerable<Member> Running =>
        council.View.Members.Where(static it => it.State is MemberState.Up or MemberState.Draining);

    /// <summary>Why some snapshot that is listed as complete is not; null if all are.</summary>
    /// <param name="disks">So many intact copies are expected, if the segment has as many.</param>
    public string? FindFault(int disks) =>
        Complete.Select(it => FindFault(it, disks)).FirstOrDefault(static it => it is not null);

    /// <summary>A silo that reports copies must have written them.</summary>
    public void Check(ReportSnapshotCopies report)
    {
        using SavedPart? part = Open(council.View.Members.First(it => it.Id == report.Silo.Silo), report.Snapshot);
        if (Complete.Any(it => it.Id == report.Snapshot) && (part is null || !report.Shards.All(part.Covers)))
            throw World.Wrong($"{report.Silo} reports copies of snapshot {report.Snapshot} that it does not have");
    }

    private string? FindFault(SnapshotInfo snapshot, int disks)
    {
        SavedPart[] parts =
        [
            .. Running
                .Where(silo => snapshot.Parts.Any(it => it.Silo == silo.Id))
                .Select(it => Open(it, snapshot.Id))
                .OfType<SavedPart>(),
        ];
        var duty = (SnapshotDutyAnswer)council.Query(new GetSnapshotDuty(snapshot.Id, default, default));
        foreach (SnapshotSegment segment in duty.Segments)
        {
            IReadOnlyList<ulong[]> states = checks.HistoryOf(segment.Id).StatesIn(snapshot.Id);
            for (uint extent = 0; states.Count > 0 && extent < Layout.ExtentsFor(segment.Size); extent++)
            {
                ShardId shard = SegmentLayout.ShardOf(segment.FirstShard, segment.Flags, extent, council.RingShards);
                int intact = parts.Count(it => it.Covers(shard) && IsIntact(it, segment.Id, extent, states));
                if (intact < Math.Min(disks, segment.Copies))
                    return $"snapshot {snapshot.Id} is listed as complete, with {intact} intact copies "
                        + $"of extent {extent} of {segment.Id}";
            }
        }
        return null;
    }

    private bool IsIntact(SavedPart part, SegmentId segment, uint extent, IReadOnlyList<ulong[]> states)
    {
        var stamps = new Dictionary<long, ulong>();
        try
        {
            foreach (BlockPlace place in part.BlocksOf(segment.Value, extent))
            {
                part.ReadAsync(place, _block, images: true, default).AsTask().GetAwaiter().GetResult();
                for (int i = _block.Next(0); i < _block.About.Count; i = _block.Next(i + 1))
                    stamps[(extent * Layout.PagesPerExtent) + _block.PageOf(i)] = BitConverter.ToUInt64(
                        _block.Image(i)
                    );
            }
        }
        catch (SnapshotFileException)
        {
            return false;
        }
        int[] pages =
        [
            .. Enumerable
                .Range(0, SegmentProgram.Pages)
                .Where(it => Layout.ExtentOfPage(SegmentProgram.PageOf(it)) == extent),
        ];
        if (!states.Any(state => pages.All(it => state[it] == stamps.GetValueOrDefault(SegmentProgram.PageOf(it)))))
            throw World.Wrong($"{part.Name} holds pages of {segment} from another moment");
        return true;
    }

    // On a shelf of its own, so that the silo learns nothing from the audit.
    private SavedPart? Open(Member silo, ulong snapshot)
    {
        SiloMachine machine = cluster.Machines.First(it => it.Name == silo.Name);
        try
        {
            return new SnapshotShelf(machine.Recovery!.Disk, machine.Snapshots!.Directory, machine.Clock).Open(
                council.View,
                silo.Id,
                snapshot
            );
        }
        catch (SnapshotFileException)
        {
            return null;
        }
    }
}
