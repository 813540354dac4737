namespace Rum.Core.Council;

/// <summary>
/// What a silo reports about itself with each heartbeat. The leader keeps it in memory, not in the log.
/// </summary>
/// <param name="Version">Its product version.</param>
/// <param name="Level">The highest <see cref="FeatureLevel"/> that it supports.</param>
internal sealed record SiloFacts(string Version, int Level)
{
    /// <summary>The longest version, in characters.</summary>
    public const int VersionMax = 64;

    /// <summary>The most entries of <see cref="OldKeyUsers"/>.</summary>
    public const int OldKeyUsersMax = 32;

    /// <summary>The <see cref="TenantsAnswer.ChangedIn"/> of the tenant directory that it enforces.</summary>
    public ulong TenantsDecree { get; init; }

    /// <summary>Whether it has been told to stop. It counts as the holder of a <see cref="StopPermit"/> then.</summary>
    public bool Stopping { get; init; }

    /// <summary>Bytes that its pages of files and sparse segments take.</summary>
    public long SparseBytes { get; init; }

    /// <summary>How many root keys it accepts.</summary>
    public int RootKeys { get; init; }

    /// <summary>Who has recently used a key from any but its newest root key, such as "tenant web".</summary>
    public IReadOnlyList<string> OldKeyUsers { get; init; } = [];

    /// <summary>When its process started by its own clock, in Unix milliseconds; 0 if it does not say.</summary>
    public long StartedMs { get; init; }

    /// <summary>Its control plane; null if it does not say.</summary>
    public PlaneFacts? Plane { get; init; }

    /// <summary>How many of its DPDK ports have no link.</summary>
    public byte DpdkLinksDown { get; init; }

    /// <summary>How many programs report that they cannot reach it over DPDK.</summary>
    public ushort DpdkFallbacks { get; init; }

    /// <summary>A silo of this build.</summary>
    public static SiloFacts OfThisBuild { get; } = new(FeatureLevel.ProductVersion, FeatureLevel.Supported);
}

/// <summary>Asks the receiving silo, whoever leads, about itself. Answered by <see cref="SiloFactsAnswer"/>.</summary>
internal sealed record GetSiloFacts : CouncilRequest;

/// <summary>Answers <see cref="GetSiloFacts"/> with the silo's version and level.</summary>
internal sealed record SiloFactsAnswer(RumError Error, string Message, ulong Decree, ulong ViewDecree, SiloFacts Facts)
    : CouncilAnswer(Error, Message, Decree, ViewDecree);

/// <summary>The settings that a silo follows.</summary>
/// <param name="TenantsDecree">See <see cref="TenantsAnswer.ChangedIn"/>.</param>
/// <param name="Reservation">The silo's reservation for sparse pages.</param>
internal sealed record SiloNews(ulong TenantsDecree, SparseReservation Reservation)
{
    /// <summary>The control plane that the cluster has recorded, if any.</summary>
    public PlaneChoice? Plane { get; init; }

    public SiloOffer Offer { get; init; } = SiloOffer.Full;

    /// <summary>The last log index that changed a grant or gave a segment a reader by one; null for none.</summary>
    public ulong? ReadersDecree { get; init; }
}

/// <summary>What the council has reserved for a silo's sparse pages.</summary>
/// <param name="Bytes">How much.</param>
/// <param name="Sequence">Of the <see cref="ReserveSparse"/> that set it.</param>
/// <param name="IsContended">Whether the silo should give back what it does not use.</param>
internal sealed record SparseReservation(long Bytes, ulong Sequence, bool IsContended);

/// <summary>The part of the cluster's status that the leader adds.</summary>
/// <param name="Level">The cluster's <see cref="FeatureLevel"/>.</param>
internal sealed record ClusterDetails(int Level)
{
    /// <summary>Without <see cref="Describe.WithDetails"/>.</summary>
    public static ClusterDetails None { get; } = new(FeatureLevel.Released);

    /// <summary>What the silos have reported to this leader.</summary>
    public IReadOnlyDictionary<SiloId, SiloFacts> Silos { get; init; } = new Dictionary<SiloId, SiloFacts>();

    /// <summary>The control plane that the cluster has recorded, if any.</summary>
    public PlaneChoice? Plane { get; init; }

    /// <summary>Which losses would lose pages now.</summary>
    public LossRisks Risks { get; init; } = new([], [], 0);

    /// <summary>
    /// What has been lost and recovered; null for a tenant, which must not see other tenants' segments.
    /// </summary>
    public RecoveryStatus? Recovery { get; init; }

    /// <summary>Slow silos and their delays in milliseconds.</summary>
    public IReadOnlyDictionary<SiloId, ushort> Slow { get; init; } = new Dictionary<SiloId, ushort>();

    /// <summary>The silos that offer less than all.</summary>
    public IReadOnlyList<(SiloId Silo, SiloOffer Offer)> Offers { get; init; } = [];
}

/// <summary>Which losses would lose pages.</summary>
/// <param name="Silos">Silos that hold the only dependable copy of a shard in use.</param>
/// <param name="Machines">One silo of each machine that holds all of several copies of a shard in use.</param>
/// <param name="ColocatedShards">How many such shards there are.</param>
internal sealed record LossRisks(IReadOnlyList<SiloId> Silos, IReadOnlyList<SiloId> Machines, int ColocatedShards)
{
    /// <summary>The same as <see cref="Machines"/> for racks.</summary>
    public IReadOnlyList<SiloId> Racks { get; init; } = [];
}
