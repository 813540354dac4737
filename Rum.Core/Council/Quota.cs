namespace Rum.Core.Council;

/// <summary>What a tenant may have at most. <see cref="None"/> of each: no limit.</summary>
/// <param name="Bytes">Memory that its segments take, each copy counted. Sparse segments, and so directories of files,
/// count with their size, written or not: no more of them can ever lie in the silos.</param>
/// <param name="Sessions">Programs at the same time.</param>
/// <param name="Segments">Segments, named and anonymous.</param>
internal readonly record struct Quota(long Bytes, long Sessions, long Segments)
{
    /// <summary>Where there is no limit.</summary>
    public const long None = long.MaxValue;

    /// <summary>No limit at all.</summary>
    public static Quota Unlimited => new(None, None, None);

    /// <summary>Whether none is negative.</summary>
    public bool IsSound => Bytes >= 0 && Sessions >= 0 && Segments >= 0;
}

/// <summary>An operator says what a tenant may have at most. What it has already stays.</summary>
/// <param name="Tenant">Its name, as in its key.</param>
/// <param name="Limits">The limits; unlimited: it is one without a quota again.</param>
internal sealed record SetQuota(string Tenant, Quota Limits) : Command;

/// <summary>A tenant that has a quota.</summary>
/// <param name="Tenant">Its name.</param>
/// <param name="Limits">What it may have.</param>
/// <param name="Used">What it has.</param>
internal sealed record TenantStatus(string Tenant, Quota Limits, Quota Used);

/// <summary>A silo asks for a tenant's quota. Answered by <see cref="QuotaAnswer"/>.</summary>
internal sealed record GetQuota(KeyOwner Tenant) : CouncilRequest;

internal sealed record QuotaAnswer(ulong Decree, ulong ViewDecree, Quota Limits, Quota Used)
    : CouncilAnswer(RumError.None, "", Decree, ViewDecree);
