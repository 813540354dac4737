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
    public Holdings All(IReadOnlySet<SiloId>? unresponsive = null) =>
        new(
            silos.Values.Where(static it => it.Up).Sum(static it => it.Offered),
            silos.Values.Sum(static it => it.Charged),
            CopySegments(new HealthQuery(silos, segments, shards, unresponsive)),
            [.. sessions.Values.Select(Copy)],
            quotas.Tenants()
        );

    public HeldSession? Find(SessionId id) => sessions.TryGetValue(id.Value, out SessionRecord? it) ? Copy(it) : null;

    /// <summary>A named segment by its number or, if that is 0, by its key as a session sees it.</summary>
    public HeldSegment? FindNamed(SegmentId id, UInt128 key, SessionId asker)
    {
        SegmentRecord? found =
            id.Value != 0 ? segments.GetValueOrDefault(id.Value) : segments.Names.Find(key, KeyOwner.Of(asker.Value));
        return found is { IsAnonymous: false } ? Copy(found) : null;
    }

    private HeldSession Copy(SessionRecord session) => new(session.Id, TenantOf(session.Id.Value), session.ClientName);

    private HeldSegment[] CopySegments(HealthQuery health) =>
        [.. segments.Values.Select(it => Copy(it) with { Health = health.Of(it) })];

    private HeldSegment Copy(SegmentRecord segment) =>
        new(
            segment.Id,
            segment.Key,
            segment.Tag,
            TenantOf(segment.Id.Value),
            segment.Size,
            segment.Copies,
            segment.IsAnonymous ? segment.Owner : default,
            UsersOf(segment),
            segment.Sparse ? 0 : ChargeOf(segment)
        )
        {
            Flags = segment.Flags,
        };

    private static ulong[] UsersOf(SegmentRecord segment) =>
        segment is { IsAnonymous: true } or { Writer.Value: 0, Readers.Count: 0 }
            ? []
            : [.. segment.Readers.Prepend(segment.Writer.Value).Where(static it => it != 0).Distinct()];

    // By the replicas that exist, which may be fewer or more than the segment's copies.
    private long ChargeOf(SegmentRecord segment)
    {
        long bytes = 0;
        foreach ((long first, long end) in segment.Held.Runs)
        {
            for (long extent = first; extent < end; extent++)
            {
                if (shards[shards.ShardOf(segment, extent).Value] is { State: ShardState.Served } shard)
                    bytes += shard.Replicas.Length * segment.ChargeOf(extent, segment.Size);
            }
        }
        return bytes;
    }

    private string TenantOf(ulong number) =>
        KeyOwner.Of(number) is { IsTenant: true } owner ? tenants.Find(owner)?.Name ?? $"#{owner.Value}" : "";
}
