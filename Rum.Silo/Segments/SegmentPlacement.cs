using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Ring;

namespace Rum.Silo.StateMachine;

/// <summary>Finds the shards of a new segment: on the silos that it names, or where the ring has room.</summary>
internal sealed class SegmentPlacement(
    ClusterPolicy policy,
    SiloTable silos,
    SegmentTable segments,
    ShardTable shards,
    Ledger ledger,
    AllocationMoves moves
)
{
    // A small allocation may start at any of so many shards, so that it finds room where there is some. Together they
    // look at no more extents than the largest segment has.
    private const int ProbesMax = 64;

    private const long ProbedExtentsMax = 1 << 18;

    public Refusal? CheckAllocate(Allocate allocate)
    {
        if (CouncilLimits.CheckSize(allocate.Size) is { } wrong)
            return wrong;
        if (allocate.Copies > SiloSet.Max)
            return new Refusal(
                RumError.InvalidArgument,
                $"a page has 1 to {SiloSet.Max} copies; {allocate.Copies} were requested."
            );
        if (
            (allocate.Flags & ~(SegmentFlags.Pinned | SegmentFlags.Sparse | SegmentFlags.Racks | SegmentFlags.AnyRack))
            != 0
        )
        {
            return new Refusal(
                RumError.InvalidArgument,
                $"the segment flags {(ushort)allocate.Flags:x} are unknown to this council; "
                    + "client and silos differ in version."
            );
        }
        if (allocate.Silos.Count == 0)
        {
            if ((allocate.Flags & SegmentFlags.Pinned) != 0)
                return new Refusal(RumError.InvalidArgument, "a pinned allocation must name its silos.");
            int copies = allocate.Copies == 0 ? policy.DefaultCopies : allocate.Copies;
            int offering = silos.Census.Offering;
            if (copies > 1 && offering < copies)
            {
                return new Refusal(
                    RumError.InvalidArgument,
                    $"{copies} copies need {copies} silos that offer memory; the cluster has {offering}. "
                        + "Start more silos, or request fewer copies."
                );
            }
            // Of all that were ever there: that a rack is away now is no reason to refuse.
            int racks = copies > 1 && policy.AcrossRacks(allocate) ? silos.Census.Racks : copies;
            if (racks < copies)
            {
                return new Refusal(
                    RumError.InvalidArgument,
                    $"{copies} copies in different racks need silos of {copies} racks that offer memory; "
                        + $"the cluster has {racks}. Label the silos (rum silo run --label RACK), "
                        + "request fewer copies, or allow any racks (RUM_ANY_RACK, AcrossRacks = false)."
                );
            }
        }
        else
        {
            if (!allocate.Silos.IsSound)
                return new Refusal(RumError.InvalidArgument, "an allocation names each of its silos once.");
            if (allocate.Copies > 1 && allocate.Copies != allocate.Silos.Count)
            {
                return new Refusal(
                    RumError.InvalidArgument,
                    $"{allocate.Copies} copies were requested on {allocate.Silos.Count} named silos; "
                        + "name as many silos as copies."
                );
            }
            for (int i = 0; i < allocate.Silos.Count; i++)
            {
                if (silos.UpOrNone(allocate.Silos[i]).Value == 0)
                    return new Refusal(
                        RumError.UnknownSilo,
                        $"{allocate.Silos[i]} is not in the cluster now; rum status lists those that are."
                    );
            }
        }
        return null;
    }

    /// <summary>A restore may also say that the segment was in its tenant's namespace, or published.</summary>
    public Refusal? CheckRestore(Allocate restored)
    {
        if ((restored.Flags & VersionFlags.Published) != 0 && policy.Level < FeatureLevel.V04)
            return new Refusal(
                RumError.InvalidArgument,
                "restoring a published version needs RUM 0.4 on every silo. Finish the upgrade first."
            );
        SegmentFlags kept = policy.Level == FeatureLevel.Released ? 0 : SegmentName.PerTenant | VersionFlags.Published;
        return CheckAllocate(restored with { Flags = restored.Flags & ~(kept | SegmentFlags.FollowsCluster) });
    }

    /// <summary>A new partition gets the number of copies that its map was given.</summary>
    public Allocate WithCopiesOfMap(Allocate allocate)
    {
        if (allocate is not { Copies: 0, Tag: { Kind: SegmentKind.Map } tag } || policy.Level < FeatureLevel.V05)
            return allocate;
        KeyOwner owner = KeyOwner.Of(allocate.Session.Value);
        return
            tag.KeysOfMap().Select(key => segments.Names.Find(key, owner)).FirstOrDefault(it => it is not null)
                is { FollowsCluster: false } partition
            ? allocate with
            {
                Copies = partition.Copies,
            }
            : allocate;
    }

    /// <summary>Who owns what a session creates.</summary>
    public KeyOwner OwnerFor(SessionId session) =>
        KeyOwner.Of(session.Value) is { IsTenant: true } tenant ? tenant
        : policy.KeepsPrivate ? KeyOwner.Operators
        : default;

    public SegmentRecord NewSegment(Allocate allocate, SessionId owner, KeyOwner tenant)
    {
        bool pinned = allocate.Silos.Count > 0;
        byte copies =
            pinned ? (byte)allocate.Silos.Count
            : allocate.Copies == 0 ? policy.DefaultCopies
            : allocate.Copies;
        bool follows =
            policy.Level >= FeatureLevel.V05
            && !pinned
            && (allocate.Copies == 0 || (allocate.Flags & SegmentFlags.FollowsCluster) != 0);
        SegmentFlags flags =
            (allocate.Flags & (SegmentFlags.Sparse | VersionFlags.Published))
            | (follows ? SegmentFlags.FollowsCluster : SegmentFlags.None)
            | NamespaceOf(allocate, owner, tenant)
            | (
                pinned ? SegmentFlags.Pinned
                : policy.AcrossRacks(allocate) ? SegmentFlags.Racks
                : SegmentFlags.None
            );
        return new SegmentRecord
        {
            Id = tenant.MarkSegment(segments.NextNumber),
            Key = allocate.Key,
            Copies = copies,
            Flags = flags,
            Owner = owner,
        };
    }

    /// <summary>An anonymous segment of no size yet, each of whose extents is in the shard of the source's.</summary>
    public SegmentRecord NewClone(SegmentRecord source, SessionId owner) =>
        new()
        {
            Id = OwnerFor(owner).MarkSegment(segments.NextNumber),
            Key = UInt128.Zero,
            Copies = source.Copies,
            Flags = source.Flags & ~(SegmentName.PerTenant | VersionFlags.Published | VersionFlags.Superseded),
            Owner = owner,
            FirstShard = source.FirstShard,
        };

    public Refusal? PlacePinned(SegmentRecord segment, Allocate allocate, List<(long, long)> ranges)
    {
        if (!shards.TryPinnedShard(allocate.Silos, out ShardId shard))
            return new Refusal(RumError.InvalidArgument, "the cluster has used up its shards for pinned allocations.");
        segment.FirstShard = shard;
        return moves.Plan(segment, ranges, allocate.Size);
    }

    public Refusal? PlaceSpread(SegmentRecord segment, Allocate allocate, List<(long, long)> ranges)
    {
        if (!shards.TryBlock(segment, out int first))
        {
            return new Refusal(
                RumError.InvalidArgument,
                $"this cluster of {shards.RingShards} ring shards has no shard numbers left for "
                    + $"another replication policy ({segment.Copies} copies)."
            );
        }
        return Spread(segment, first, allocate.Size, ranges);
    }

    // A named segment that a session owns is being restored, and returns to the namespace that it had.
    private SegmentFlags NamespaceOf(Allocate allocate, SessionId owner, KeyOwner tenant) =>
        policy.Level == FeatureLevel.Released || !tenant.IsTenant || allocate.Key == UInt128.Zero ? SegmentFlags.None
        : owner.Value == 0 ? SegmentName.PerTenant
        : allocate.Flags & SegmentName.PerTenant;

    private Refusal? Spread(SegmentRecord segment, int first, long size, List<(long, long)> ranges)
    {
        ulong hash = segment.IsAnonymous ? StableHash.Mix(segment.Id.Value) : StableHash.Mix(segment.Key);
        long probes = Math.Min(
            Math.Min(ProbesMax, shards.RingShards),
            Math.Max(1, ProbedExtentsMax / Layout.ExtentsFor(size))
        );
        Refusal? best = null;
        ShardId bestShard = default;
        for (long probe = 0; probe < probes; probe++)
        {
            segment.FirstShard = new ShardId((ushort)((uint)first + ((hash + (ulong)probe) % (uint)shards.RingShards)));
            if (ledger.Plan(segment, ranges, size, explains: false) is not { } refusal)
                return null;
            if (best is null || Rank(refusal.Error) > Rank(best.Value.Error))
                (best, bestShard) = (refusal, segment.FirstShard);
        }
        segment.FirstShard = bestShard;
        return moves.Plan(segment, ranges, size);

        static int Rank(RumError error) =>
            error switch
            {
                RumError.Pending => 2,
                RumError.OutOfMemory => 1,
                _ => 0,
            };
    }
}
