using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>Copies sessions and segments out of the state, with their tenants and their share of the ledger.</summary>
internal sealed class HoldingsQuery(
    TenantTable tenants,
    SiloTable silos,
    SegmentTable segments,
    SessionTable sessions,
    ShardTable shards,
    TenantQuotas quotas
)
{
    /// <param name="unresponsive">The silos that the leader misses.</param>
    /// <param name="living">The silos whose memory counts; null for all.</param>
    public Holdings All(IReadOnlySet<SiloId>? unresponsive = null, IReadOnlySet<SiloId>? living = null)
    {
        SiloRecord[] counted = [.. silos.Values.Where(it => living?.Contains(it.Member.Id) != false)];
        var health = new HealthQuery(silos, segments, shards, unresponsive);
        return new(
            counted.Where(static it => it.Up).Sum(static it => it.Offered),
            counted.Sum(static it => it.Charged),
            [.. segments.Values.Select(it => Copy(it, living) with { Health = health.Of(it) })],
            [.. sessions.Values.Select(Copy)],
            quotas.Tenants()
        );
    }

    public HeldSession? Find(SessionId id) => sessions.TryGetValue(id.Value, out SessionRecord? it) ? Copy(it) : null;

    /// <summary>A named segment by its number or, if that is 0, by its key as a session sees it.</summary>
    public HeldSegment? FindNamed(SegmentId id, UInt128 key, SessionId asker)
    {
        SegmentRecord? found =
            id.Value != 0 ? segments.GetValueOrDefault(id.Value) : segments.Names.Find(key, KeyOwner.Of(asker.Value));
        return found is { IsAnonymous: false } ? Copy(found) : null;
    }

    private HeldSession Copy(SessionRecord session) => new(session.Id, TenantOf(session.Id.Value), session.ClientName);

    private HeldSegment Copy(SegmentRecord segment, IReadOnlySet<SiloId>? living = null) =>
        new(
            segment.Id,
            segment.Key,
            segment.Tag,
            TenantOf(segment.Id.Value),
            segment.Size,
            segment.Copies,
            segment.IsAnonymous ? segment.Owner : default,
            UsersOf(segment),
            segment.Sparse ? 0 : ChargeOf(segment, living)
        )
        {
            Flags = segment.Flags,
        };

    private static ulong[] UsersOf(SegmentRecord segment) =>
        segment is { IsAnonymous: true } or { Writer.Value: 0, Readers.Count: 0 }
            ? []
            : [.. segment.Readers.Prepend(segment.Writer.Value).Where(static it => it != 0).Distinct()];

    // By the replicas that exist, which may be fewer or more than the segment's copies.
    private long ChargeOf(SegmentRecord segment, IReadOnlySet<SiloId>? living)
    {
        long bytes = 0;
        foreach ((long first, long end) in segment.Held.Runs)
        {
            for (long extent = first; extent < end; extent++)
            {
                if (shards[shards.ShardOf(segment, extent).Value] is not { State: ShardState.Served } shard)
                    continue;
                foreach (Replica replica in shard.Replicas)
                    bytes += living?.Contains(replica.Silo) == false ? 0 : segment.ChargeOf(extent, segment.Size);
            }
        }
        return bytes;
    }

    private string TenantOf(ulong number) =>
        KeyOwner.Of(number) is { IsTenant: true } owner ? tenants.Find(owner)?.Name ?? $"#{owner.Value}" : "";
}
