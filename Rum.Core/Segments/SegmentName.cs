namespace Rum.Core.Council;

/// <summary>
/// What a named segment is found by. Segments that a tenant creates at feature level 1 are in that tenant's own
/// namespace. All others, including those that 0.1 stored for tenants, are in the cluster's shared namespace.
/// </summary>
/// <param name="Key">The hash of the name.</param>
/// <param name="Tenant">Whose namespace it is in; zero for the shared one.</param>
internal readonly record struct SegmentName(UInt128 Key, KeyOwner Tenant) : IComparable<SegmentName>
{
    /// <summary>The flag of a segment in its tenant's namespace. Only the council and a restore set it.</summary>
    public const SegmentFlags PerTenant = (SegmentFlags)16;

    /// <summary>The name of a segment with this key, owner and flags.</summary>
    public static SegmentName Of(UInt128 key, KeyOwner owner, SegmentFlags flags) =>
        new(key, (flags & PerTenant) != 0 ? owner : default);

    /// <summary>Whether a restored segment takes the place of an existing one that has the same key.</summary>
    public static bool Collide(KeyOwner owner, SegmentFlags flags, KeyOwner otherOwner, SegmentFlags otherFlags) =>
        owner == otherOwner || ((flags | otherFlags) & PerTenant) == 0;

    public int CompareTo(SegmentName other) =>
        Key != other.Key ? Key.CompareTo(other.Key) : Tenant.Value.CompareTo(other.Tenant.Value);
}
