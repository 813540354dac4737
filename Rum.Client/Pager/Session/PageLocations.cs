using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;

namespace Rum.Pager.Session;

/// <summary>Where a page or a silo is, in words for messages.</summary>
internal static class PageLocations
{
    public static string Describe(ClusterView view, SegmentHandle segment, long page)
    {
        ShardId shard = ShardOf(view, segment, page);
        return view.FindShard(shard.Value) is { } known
            ? $"{shard} ({known.State}) on {SilosOf(view, segment, page)}"
            : $"{shard}, not known yet";
    }

    public static string SilosOf(ClusterView view, SegmentHandle segment, long page)
    {
        IReadOnlyList<Replica> replicas = Find(view, segment, page)?.Replicas ?? [];
        string silos = string.Join(", ", replicas.Select(replica => NameOf(view, replica.Silo)));
        return silos.Length == 0 ? "no silo" : silos;
    }

    public static string NameOf(ClusterView view, Incarnation incarnation)
    {
        foreach (Member member in view.Members)
        {
            if (member.Incarnation == incarnation)
                return member.Endpoint;
        }
        return incarnation.ToString();
    }

    public static string NameOf(ClusterView view, SiloId silo)
    {
        foreach (Member member in view.Members)
        {
            if (member.Id == silo)
                return member.Endpoint;
        }
        return silo.ToString();
    }

    /// <summary>Null if the view does not know the page's shard yet.</summary>
    public static ShardView? Find(ClusterView view, SegmentHandle segment, long page) =>
        view.FindShard(ShardOf(view, segment, page).Value);

    private static ShardId ShardOf(ClusterView view, SegmentHandle segment, long page) =>
        SegmentLayout.ShardOf(
            segment.FirstShard,
            segment.Flags,
            Layout.ExtentOfPage(page),
            Math.Max(1, view.RingShards)
        );
}
