using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Snapshots;
using Rum.FastPath.Server;
using Rum.Silo.Snapshots;
using Rum.Silo.Snapshots.Files;
using Rum.Simulation.Client;
using Rum.Tests.Simulated;

namespace Rum.Simulation.Cluster;

/// <summary>
/// Snapshots are one moment of all named memory, looked through as soon as they are complete: the files are read as a
/// restore reads them.
/// </summary>
internal sealed unsafe class SnapshotChecks(
    World world,
    Truth truth,
    PageLedger ledger,
    RunStory story,
    SimulatedCluster cluster,
    string? directory
)
{
    // Those that were asked for, and what had been written until then.
    private readonly Dictionary<ulong, long> _begun = [];
    private readonly PageBlock _block = new();
    private ulong _snapshotsDecree;

    /// <summary>How many were complete so far.</summary>
    public long Complete { get; private set; }

    /// <summary>
    /// Silos are led to a cut over links that lose much, so that they take its steps milliseconds apart; and somebody
    /// asks for one more snapshot all the time.
    /// </summary>
    public void HinderCuts()
    {
        LinkSettings bad = world.Network.Options.Link with
        {
            Loss = 0.3,
            Duplication = 0.2,
            Reordering = 0.2,
            ReorderDelayNs = 10_000_000,
        };
        foreach (SiloMachine from in cluster.Machines)
        {
            foreach (SiloMachine to in cluster.Machines)
            {
                world.Network.SetLink(from.Snapshots!.Cuts.Number, to.Pages.Number, bad);
                world.Network.SetLink(to.Pages.Number, from.Snapshots!.Cuts.Number, bad);
            }
        }
        AskForSnapshot(1);
    }

    public void Check()
    {
        if (truth.Machine.SnapshotsDecree == _snapshotsDecree)
            return;
        _snapshotsDecree = truth.Machine.SnapshotsDecree;
        foreach (SnapshotInfo snapshot in ((SnapshotsAnswer)truth.Machine.Query(new ListSnapshots())).Snapshots)
        {
            if (snapshot.State == SnapshotState.Cutting)
                _begun.TryAdd(snapshot.Id, ledger.Order!.Now);
            else if (snapshot.State == SnapshotState.Complete && _begun.Remove(snapshot.Id, out long asOf))
                CheckSnapshot(snapshot, asOf);
            else if (snapshot.State == SnapshotState.Failed && _begun.Remove(snapshot.Id))
                story.Count("snapshots that failed");
        }
    }

    private void AskForSnapshot(int number) => world.After(world.Random.NextInt64(50_000_000, 300_000_000), () =>
        {
            if (cluster.IsCalm)
                return;
            cluster.Ask(new BeginSnapshot($"number {number}", MachineClock.TimeIn(world).ToUnixTimeMilliseconds()));
            AskForSnapshot(number + 1);
        });

    private void CheckSnapshot(SnapshotInfo snapshot, long asOf)
    {
        Complete++;
        story.Count(snapshot.Segments > 0 ? "snapshots" : "empty snapshots");
        if (snapshot.LostShards > 0)
            throw World.Wrong($"snapshot {snapshot.Name} lacks {snapshot.LostShards} shards");
        CheckNewest(snapshot);
        List<SavedPages> parts = [.. snapshot.Parts.Select(part => ReadPart(snapshot.Id, part.Name))];
        List<(SegmentId, long, ulong)> all = [.. parts.SelectMany(static part => part.Images)];
        foreach (SavedPages part in parts)
            ledger.Order!.Check($"snapshot {snapshot.Name} of {part.Silo}", asOf, all, part.Covers, part.Versions);
    }

    /// <summary>Who restores without saying what gets the last one.</summary>
    private void CheckNewest(SnapshotInfo snapshot)
    {
        if (snapshot.Parts.Count == 0)
            return;
        var catalog = new SnapshotCatalog(
            cluster.Machines.Select(static machine => machine.Snapshots!.Directory).Where(Directory.Exists),
            []
        );
        CatalogEntry? newest = catalog.Find(null);
        if (newest?.Header.Snapshot != snapshot.Id)
            throw World.Wrong($"snapshot {snapshot.Name} is complete, and a restore takes {newest?.Header.Name}");
        using StoredSnapshot stored = catalog.Open(newest);
        HashSet<ShardId> covered = [.. stored.Parts.SelectMany(static it => it.Header.Shards), .. newest.Header.Lost];
        int ring = newest.Header.RingShards;
        foreach (SnapshotSegment segment in newest.Header.Segments)
        {
            for (long extent = 0; extent < Math.Min(Layout.ExtentsFor(segment.Size), ring); extent++)
            {
                if (
                    SegmentLayout.ShardOf(segment.FirstShard, segment.Flags, extent, ring) is var shard
                    && !covered.Contains(shard)
                )
                    throw World.Wrong($"snapshot {snapshot.Name} is complete, and has nothing of {shard}");
            }
        }
    }

    private SavedPages ReadPart(ulong snapshot, string silo)
    {
        var shelf = new SnapshotShelf(LocalDisk.Instance, Path.Combine(directory!, silo), TimeProvider.System);
        using SavedPart file = shelf.Open(SnapshotFiles.PathOf(shelf.Directory, truth.Machine.View, snapshot));
        var part = new SavedPages(silo, file.Header);
        foreach (BlockPlace place in file.Extents.Keys.SelectMany(it => file.BlocksOf(it.Segment, it.Extent)))
        {
            file.ReadAsync(place, _block, images: true, default).AsTask().GetAwaiter().GetResult();
            for (int i = _block.Next(0); i < _block.About.Count; i = _block.Next(i + 1))
            {
                long page = ((long)place.Extent * Layout.PagesPerExtent) + _block.PageOf(i);
                fixed (byte* image = _block.Image(i))
                {
                    ulong stamp = PageLedger.StampOf(image);
                    ledger.Meet(
                        _block.About.Segment,
                        page,
                        _block.VersionOf(i),
                        stamp,
                        $"snapshot {snapshot} of {silo}"
                    );
                    part.Add(_block.About.Segment, page, _block.VersionOf(i), stamp);
                }
            }
        }
        return part;
    }

    /// <summary>What a silo has of a snapshot.</summary>
    private sealed class SavedPages(string silo, SnapshotHeader header)
    {
        private readonly HashSet<ShardId> _shards = [.. header.Shards];
        private readonly Dictionary<SegmentId, SnapshotSegment> _segments = header.Segments.ToDictionary(
            static segment => segment.Id
        );

        public string Silo => silo;

        public List<(SegmentId Segment, long Page, ulong Stamp)> Images { get; } = [];

        public Dictionary<(SegmentId, long), PageVersion> Versions { get; } = [];

        public void Add(SegmentId segment, long page, PageVersion version, ulong stamp)
        {
            Images.Add((segment, page, stamp));
            Versions.Add((segment, page), version);
        }

        public bool Covers(SegmentId segment, long page) =>
            _segments.TryGetValue(segment, out SnapshotSegment its)
            && _shards.Contains(
                SegmentLayout.ShardOf(its.FirstShard, its.Flags, Layout.ExtentOfPage(page), header.RingShards)
            );
    }
}
