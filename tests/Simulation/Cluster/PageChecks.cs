using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.Pager.Paging;
using Rum.Simulation.Client;

namespace Rum.Simulation.Cluster;

/// <summary>What must be true of pages, looked up in the silos' own memory.</summary>
internal sealed unsafe class PageChecks(Truth truth, SimulatedCluster cluster, PageLedger ledger, bool powerCuts)
{
    public bool AnyLost(Attachment at) =>
        Enumerable.Range(0, at.Model.Count).Any(i => IsLost(at.Handle, at.Model[i].Number));

    public void CheckStored(Attachment at, int index, long notBefore, string who)
    {
        PageModel page = at.Model[index];
        Span<ulong> words = stackalloc ulong[SegmentModel.Words];
        foreach (Replica replica in ReplicasOf(at.Handle, page.Number))
        {
            if (replica.State != ReplicaState.InSync || cluster.HolderOf(replica) is not { } silo)
                continue;
            PageStatus status = SimulatedEngines
                .PoolOf(silo.Process!.Pool, at.Model.Id, page.Number)
                .Read(at.Model.Id, page.Number, out byte* image, out PageVersion version);
            words.Clear();
            bool clean = image == null || PageModel.TryRead(new ReadOnlySpan<byte>(image, Layout.PageSize), words);
            if (status == PageStatus.Ok && clean && page.Was(words, notBefore))
                continue;
            throw World.Wrong(
                $"{who} flushed page {page.Number} of {at.Model.Name}, and {silo.Name} has it ({status}, "
                    + $"version {version}) as {PageModel.Text(words)}, which it wasn't since the flush began; "
                    + $"now it is {PageModel.Text(page.Words)}. {Shards()}"
            );
        }
    }

    public void CheckGivenUp(SimulatedProcess process, in PageTrouble trouble)
    {
        SegmentId id = trouble.Segment.Segment;
        bool writing = trouble.Writing;
        Attachment? at = process.Attachments.Find(a => a.Model.Id == id);
        if (writing && at is { Orphan: true })
            at.Unmapped = true;
        else if (!process.Attachments.Exists(a => (a.Orphan && !writing) || AnyLost(a)))
            throw World.Wrong(
                $"{process.Name} gives up page {trouble.Page} of {id} ({trouble.Status}), "
                    + $"which could be had. {Shards()}"
            );
    }

    /// <summary>
    /// Every replica in sync that lives has each acknowledged version or a newer one, and one version is one image.
    /// </summary>
    public void CheckAcknowledged()
    {
        foreach (SegmentId segment in ledger.Segments.ToArray())
            if (!truth.Lives(segment))
                ledger.Forget(segment);
        foreach ((SegmentHandle handle, long page, PageVersion acknowledged, ulong _) in ledger.Acknowledged)
        {
            foreach (Replica replica in ReplicasOf(handle, page))
            {
                if (cluster.HolderOf(replica) is not { } silo)
                    continue;
                SimulatedEngines
                    .PoolOf(silo.Process!.Pool, handle.Segment, page)
                    .Read(handle.Segment, page, out byte* image, out PageVersion there);
                ledger.Meet(handle.Segment, page, there, PageLedger.StampOf(image), silo.Name);
                if (replica.State == ReplicaState.InSync && there < acknowledged)
                    throw World.Wrong(
                        $"{silo.Name}, in sync, has version {there} of page {page} of {handle.Segment}; "
                            + $"{acknowledged} was acknowledged. {Shards()}"
                    );
            }
        }
    }

    /// <summary>When all is quiet the replicas of a page are equal.</summary>
    public void CheckEqual()
    {
        foreach ((SegmentHandle handle, long page, PageVersion _, ulong _) in ledger.Acknowledged)
        {
            (PageVersion, ulong)? first = null;
            foreach (Replica replica in ReplicasOf(handle, page))
            {
                SiloMachine silo = cluster.HolderOf(replica)
                    ?? throw World.Wrong($"no silo has the life {replica.Incarnation}");
                SimulatedEngines
                    .PoolOf(silo.Process!.Pool, handle.Segment, page)
                    .Read(handle.Segment, page, out byte* image, out PageVersion version);
                (PageVersion, ulong) here = (version, PageLedger.StampOf(image));
                first ??= here;
                if (first != here)
                    throw World.Wrong(
                        $"page {page} of {handle.Segment} differs between its replicas: "
                            + $"{first} and, at {silo.Name}, {here}"
                    );
            }
        }
    }

    public string Shards() =>
        $"decree {truth.Decree}: "
        + string.Join(
            ", ",
            truth
                .Machine.View.Shards.Select((shard, i) => (shard, i))
                .Where(pair => pair.i >= truth.Machine.RingShards)
                .Select(pair =>
                    $"{pair.i}@{pair.shard.Epoch}:{pair.shard.State}["
                    + string.Join(
                        ' ',
                        pair.shard.Replicas.Select(r =>
                            $"{r.Silo.Value}{(r.State == ReplicaState.Learning ? "L" : "")}"
                        )
                    )
                    + "]"
                )
        );

    /// <summary>Of a segment that lives, all pages have replicas, unless all silos ended at once.</summary>
    private IReadOnlyList<Replica> ReplicasOf(SegmentHandle handle, long page)
    {
        ShardView shard = ShardOf(handle, page);
        if (shard.State == ShardState.Served)
            return shard.Replicas;
        return powerCuts ? [] : throw World.Wrong($"page {page} of {handle.Segment} is lost. {Shards()}");
    }

    private bool IsLost(SegmentHandle handle, long page) =>
        powerCuts
        && !ReplicasOf(handle, page)
            .Any(replica => replica.State == ReplicaState.InSync && cluster.HolderOf(replica) != null);

    private ShardView ShardOf(SegmentHandle handle, long page) =>
        truth.Machine.View.Shards[
            SegmentLayout
                .ShardOf(handle.FirstShard, handle.Flags, Layout.ExtentOfPage(page), truth.Machine.RingShards)
                .Value
        ];
}
