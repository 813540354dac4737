using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Ring;

namespace Rum.Silo.Reporting;

/// <summary>The hash ring, and some segments on it, as /rum/api/placement prints it.</summary>
/// <param name="Primaries">The shards' primary silos in the order of their hashes; 0 for none, -1 if lost.</param>
/// <param name="Marks">Where the segments' first extents lie.</param>
/// <param name="Extents">How many extents the segments span.</param>
internal sealed record RingPicture(
    IReadOnlyList<int> Primaries,
    IReadOnlyList<RingShare> Silos,
    IReadOnlyList<RingMark> Marks,
    long Extents,
    long LostExtents
)
{
    private const int MarksMax = 64;

    public static RingPicture Of(ClusterView view, IReadOnlyList<SegmentDetails> segments)
    {
        int count = view.RingShards;
        // Each number of copies has its own block of shards.
        int block = segments
            .Where(it => !IsPinned(it) && it.FirstShard.Value < view.Shards.Count)
            .Select(it => it.FirstShard.Value / count * count)
            .FirstOrDefault();
        int[] order = [.. Enumerable.Range(0, count).OrderBy(ShardAssignment.HashOf)];
        int[] primaries = [.. order.Select(it => SilosOf(view, block + it).FirstOrDefault())];
        var shards = primaries.CountBy(static it => it).ToDictionary();
        var held = segments
            .SelectMany(static it => it.Places)
            .ToLookup(static it => it.Silo.Value, static it => it.Extents);
        IEnumerable<RingMark> marks =
            from segment in segments
            from extent in Enumerable.Range(0, (int)Layout.ExtentsFor(segment.Info.Size))
            let shard = SegmentLayout.ShardOf(segment.FirstShard, segment.Info.Flags, extent, count).Value
            select new RingMark(IsPinned(segment) ? null : Array.IndexOf(order, shard % count), SilosOf(view, shard));
        IEnumerable<RingShare> silos =
            from silo in view.Members
            where silo.State != MemberState.Left
            select new RingShare(
                silo.Id.Value,
                silo.Name,
                shards.GetValueOrDefault(silo.Id.Value),
                held[silo.Id.Value].Sum()
            );
        return new(
            primaries,
            [.. silos],
            [.. marks.Take(MarksMax)],
            segments.Sum(static it => Layout.ExtentsFor(it.Info.Size)),
            held[0].Sum()
        );
    }

    private static bool IsPinned(SegmentDetails segment) => segment.Info.Flags.HasFlag(SegmentFlags.Pinned);

    private static int[] SilosOf(ClusterView view, int shard) =>
        view.FindShard(shard) switch
        {
            { State: ShardState.Lost } => [-1],
            { State: ShardState.Served } served => [.. served.Replicas.Select(static it => (int)it.Silo.Value)],
            _ => [],
        };
}

/// <param name="Shards">The shards whose primary it is.</param>
/// <param name="Extents">The segments' extents of which it holds a copy.</param>
internal sealed record RingShare(int Id, string Name, int Shards, long Extents);

/// <param name="Position">An index of <see cref="RingPicture.Primaries"/>; null if it is pinned to silos.</param>
/// <param name="Silos">Those that hold it, the primary first; -1 if its shard is lost.</param>
internal sealed record RingMark(int? Position, IReadOnlyList<int> Silos);
