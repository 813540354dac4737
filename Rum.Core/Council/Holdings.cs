namespace Rum.Core.Council;

/// <summary>A copy of who holds what in the council's state, which other threads may read.</summary>
/// <param name="Charged">Invariant: the sum of the segments' bytes, and of those that silos have yet to drop.</param>
internal sealed record Holdings(
    long Capacity,
    long Charged,
    IReadOnlyList<HeldSegment> Segments,
    IReadOnlyList<HeldSession> Sessions,
    IReadOnlyList<TenantStatus> Quotas
)
{
    /// <summary>The part that is one tenant's.</summary>
    public Holdings Of(KeyOwner tenant, IReadOnlyList<TenantStatus> quota)
    {
        HeldSegment[] own = [.. Segments.Where(it => KeyOwner.Of(it.Id.Value) == tenant)];
        return new(
            Capacity,
            own.Sum(static it => it.Bytes),
            own,
            [.. Sessions.Where(it => KeyOwner.Of(it.Id.Value) == tenant)],
            quota
        );
    }
}

/// <param name="Owner">The session of an anonymous segment; 0 for a named one.</param>
/// <param name="Users">The sessions that have a named segment open, its writer first.</param>
/// <param name="Bytes">What the ledger charges for it on all silos; 0 if it is sparse.</param>
internal readonly record struct HeldSegment(
    SegmentId Id,
    UInt128 Key,
    SegmentTag? Tag,
    string Tenant,
    long Size,
    byte Copies,
    SessionId Owner,
    ulong[] Users,
    long Bytes
)
{
    public DataHealth Health { get; init; }

    public SegmentFlags Flags { get; init; }
}

internal readonly record struct HeldSession(SessionId Id, string Tenant, string ClientName)
{
    /// <summary>How the names begin of the sessions in which silos open the segments of shared maps.</summary>
    public const string MapServerPrefix = "maps on ";

    public bool ServesMaps => ClientName.StartsWith(MapServerPrefix, StringComparison.Ordinal);
}
