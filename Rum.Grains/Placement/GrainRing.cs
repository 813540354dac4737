using Orleans.Runtime.Placement;
using Rum.Core;
using Rum.Core.Council;
using Rum.Silo;
using StableHash = Rum.Core.Ring.StableHash;

namespace Rum.Grains.Placement;

/// <summary>
/// Where grains belong: the data plane's own shard map, and the Orleans silo of each member. Any thread.
/// </summary>
internal sealed class GrainRing(
    SiloNode node,
    GrainCouncil council,
    IClusterMembershipService membership,
    SiloMatcher silos,
    ILocalSiloDetails self
)
{
    /// <summary>This silo's number.</summary>
    public SiloId Self => node.Membership.Id;

    /// <summary>
    /// What changes whenever an answer of this object may: the view's decree and the version of Orleans' membership.
    /// </summary>
    public (ulong Decree, long Membership) Version => (node.Membership.Map?.Decree ?? 0, silos.Version);

    /// <summary>Active silos in Orleans' membership.</summary>
    public int ActiveSilos =>
        membership.CurrentSnapshot.Members.Values.Count(static m => m.Status == SiloStatus.Active);

    /// <summary>
    /// The shard that a grain follows: its segment's first where the segment exists, else that of the hash, where a new
    /// segment begins.
    /// </summary>
    public async ValueTask<ShardId> FindAsync(string key, bool byHash)
    {
        if (!GrainKeys.TryParseSegment(key, out SegmentKey named, out SegmentId segment))
            return Hash(GrainKeys.TryParseSession(key, out ulong session) ? StableHash.Mix(session) : TextHash(key));
        if (
            !byHash
            && await council.AskAsync(new ShowSegment(named.Value, segment)).ConfigureAwait(false)
                is SegmentAnswer { Details: { } details }
        )
            return details.FirstShard;
        return Hash(named.IsAnonymous ? StableHash.Mix(segment.Value) : StableHash.Mix(named.Value));
    }

    /// <summary>The silo that holds a shard, 0 for none.</summary>
    public SiloId HomeOf(ShardId shard) => node.Membership.Map?.Place(shard).Silo ?? default;

    /// <summary>The Orleans silo that holds a shard; null when there is none, or it is not active.</summary>
    public SiloAddress? SiloOf(ShardId shard)
    {
        if (node.Membership.Map is not { } map || map.Place(shard) is not { Member: >= 0 } place)
            return null;
        return silos.ActiveSiloOf(map.View.Members[place.Member].Name);
    }

    /// <summary>The silo that holds a shard if that is another than this one.</summary>
    public SiloAddress? Elsewhere(ShardId shard) =>
        SiloOf(shard) is { } home && !home.Equals(self.SiloAddress) ? home : null;

    /// <summary>
    /// As <see cref="Elsewhere"/>, for a grain with state. That leaves when a drain begins, because a drained silo
    /// never gets the view in which its last shards have moved.
    /// </summary>
    public SiloAddress? ElsewhereAheadOfDrain(ShardId shard)
    {
        if (node.Membership.Map is not { View.Members: var members } map)
            return null;
        if (Self.Value != 0 && map.Place(shard) is { Member: >= 0 } at && members[at.Member].State == MemberState.Up)
            return at.Silo == Self ? null : Elsewhere(shard);
        Member[] up = [.. members.Where(static it => it.State == MemberState.Up)];
        Member[] others = Array.FindAll(up, it => it.Name != node.Settings.Name);
        bool stays = others.Length == 0 || Array.Exists(up, it => it.Id == Self);
        return stays ? null : silos.ActiveSiloOf(others[shard.Value % others.Length].Name);
    }

    /// <summary>Whether this silo holds a shard.</summary>
    public bool IsHere(ShardId shard) => SiloOf(shard) is { } home && home.Equals(self.SiloAddress);

    /// <summary>A request context that asks for a silo.</summary>
    public static Dictionary<string, object> Hint(SiloAddress silo) =>
        new() { [IPlacementDirector.PlacementHintKey] = silo };

    private ShardId Hash(ulong hash) =>
        new((ushort)(hash % (uint)Math.Max(1, node.Membership.Map?.RingShards ?? Layout.DefaultShardCount)));

    private static ulong TextHash(string text)
    {
        ulong hash = 0;
        foreach (char one in text)
            hash = StableHash.Mix(hash, one);
        return hash;
    }
}
