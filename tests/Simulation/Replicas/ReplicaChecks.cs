using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.Simulation.Client;
using Rum.Simulation.Pages;

namespace Rum.Simulation.Replicas;

/// <summary>What must be so, looked up in the silos' own memory.</summary>
internal sealed unsafe class ReplicaChecks(SimulatedCouncil council, List<SimulatedSilo> silos)
{
    private readonly Dictionary<(SegmentId, int, PageVersion), ulong> _images = [];

    /// <summary>
    /// Every replica in sync that lives has each acknowledged version or a newer one, and one version is one image.
    /// </summary>
    public void Check(List<Succession> segments)
    {
        ClusterView view = council.Machine.View;
        foreach (Succession segment in segments)
        {
            CheckSuccession(segment, view);
            SimulatedClient client = segment.Writer;
            foreach ((long page, PageVersion acknowledged, ulong stamp) in client.Acknowledged())
            {
                foreach (Replica replica in ReplicasOf(view, client.Handle, page))
                {
                    if (replica.State != ReplicaState.InSync || HolderOf(replica) is not { } silo)
                        continue;
                    PageVersion there = Read(silo, client.Handle.Segment, page, out ulong word);
                    // A trim of a page that was never written leaves no trace where there is only one replica.
                    if (there < acknowledged && !(stamp == 0 && there == default))
                        throw new SimulationException(
                            $"{silo.Name}, in sync, "
                                + $"has version {there} of page {page} of {client.Handle.Segment} (shard "
                                + SegmentLayout
                                    .ShardOf(
                                        client.Handle.FirstShard,
                                        client.Handle.Flags,
                                        Layout.ExtentOfPage(page),
                                        view.RingShards
                                    )
                                    .Value
                                + $"); {acknowledged} was acknowledged. {Shards()}"
                        );
                    if (there == acknowledged && word != stamp)
                        throw new SimulationException(
                            $"{silo.Name} has {word:x} as version {there} of page {page}; {stamp:x} was written as that"
                        );
                }
            }
        }
    }

    /// <summary>When all is quiet the replicas of a shard are equal, page by page.</summary>
    public void CheckEqual(List<Succession> segments)
    {
        ClusterView view = council.Machine.View;
        foreach (SimulatedClient client in segments.Select(static segment => segment.Writer))
        {
            for (
                long page = 0;
                page < 2 * Layout.PagesPerExtent;
                page += page % Layout.PagesPerExtent == 63 ? Layout.PagesPerExtent - 63 : 1
            )
            {
                (PageVersion Version, ulong Word)? first = null;
                foreach (Replica replica in ReplicasOf(view, client.Handle, page))
                {
                    if (HolderOf(replica) is not { } silo)
                        throw new SimulationException($"no silo has the life {replica.Incarnation}");
                    (PageVersion, ulong) here = (Read(silo, client.Handle.Segment, page, out ulong word), word);
                    first ??= here;
                    if (first != here)
                        throw new SimulationException(
                            $"page {page} of {client.Handle.Segment} differs between its replicas: "
                                + $"{first} and, at {silo.Name}, {here}"
                        );
                }
            }
        }
    }

    /// <summary>What all replicas in sync have of a page.</summary>
    public (PageVersion Version, ulong Stamp) Agreed(Succession segment, SegmentHandle handle, int index)
    {
        (PageVersion Version, ulong Stamp)? agreed = null;
        foreach (Replica replica in ReplicasOf(council.Machine.View, handle, SimulatedClient.PageAt(index)))
        {
            if (replica.State != ReplicaState.InSync || HolderOf(replica) is not { } silo)
                continue;
            (PageVersion, ulong) here = (
                Read(silo, segment.Segment, SimulatedClient.PageAt(index), out ulong stamp),
                stamp
            );
            agreed ??= here;
            if (agreed != here)
                throw new SimulationException(
                    $"page {SimulatedClient.PageAt(index)} of {segment.Segment} isn't level when token "
                        + $"{handle.Token} has it: {agreed} and, at {silo.Name}, {here}. {Shards()}"
                );
        }
        return agreed ?? default;
    }

    /// <summary>One version, one image, wherever it is met.</summary>
    public void Seen(SegmentId segment, int index, PageVersion version, ulong stamp)
    {
        if (
            version.Token == 0
            || _images.TryAdd((segment, index, version), stamp)
            || _images[(segment, index, version)] == stamp
        )
            return;
        throw new SimulationException(
            $"version {version} of page {SimulatedClient.PageAt(index)} of {segment} is {stamp:x} "
                + $"here and {_images[(segment, index, version)]:x} elsewhere"
        );
    }

    public static IReadOnlyList<Replica> ReplicasOf(ClusterView view, SegmentHandle handle, long page) =>
        view.Shards[
            SegmentLayout.ShardOf(handle.FirstShard, handle.Flags, Layout.ExtentOfPage(page), view.RingShards).Value
        ]
            is { State: ShardState.Served } shard
            ? shard.Replicas
            : throw new SimulationException($"page {page} of {handle.Segment} is lost");

    public SimulatedSilo? HolderOf(Replica replica) => silos.Find(silo => silo.Up && silo.Life == replica.Incarnation);

    public string Shards() =>
        string.Join(
            ", ",
            council
                .Machine.View.Shards.Select((shard, i) => (shard, i))
                .Where(pair => pair.i >= council.Machine.RingShards)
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

    private void CheckSuccession(Succession segment, ClusterView view)
    {
        for (int i = 0; i < SimulatedClient.Pages; i++)
        {
            long page = SimulatedClient.PageAt(i);
            if (segment.Before is { } before && before.PlaceAcknowledged(i) > segment.Found[i])
                throw new SimulationException(
                    $"page {page} of {segment.Segment}: what token {before.Handle.Token} wrote is "
                        + $"acknowledged after token {segment.Writer.Handle.Token} found something older"
                );
            foreach (Replica replica in ReplicasOf(view, segment.Writer.Handle, page))
            {
                if (HolderOf(replica) is not { } silo)
                    continue;
                PageVersion there = Read(silo, segment.Segment, page, out ulong stamp);
                Seen(segment.Segment, i, there, stamp);
                if (there.Token < segment.Writer.Handle.Token && there > segment.Settled[i])
                    throw new SimulationException(
                        $"{silo.Name} has version {there} of page {page} of {segment.Segment}: an old token's, "
                            + $"newer than what token {segment.Writer.Handle.Token} found ({segment.Settled[i]}). "
                            + $"{Shards()}"
                    );
            }
        }
    }

    private static PageVersion Read(SimulatedSilo silo, SegmentId segment, long page, out ulong word)
    {
        SimulatedEngines.PoolOf(silo.Pool, segment, page).Read(segment, page, out byte* image, out PageVersion version);
        word = image == null ? 0 : *(ulong*)image;
        return version;
    }
}
