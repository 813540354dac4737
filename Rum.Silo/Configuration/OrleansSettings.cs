using System.Net;

namespace Rum.Silo.Configuration;

/// <summary>Who carries the commands of programs.</summary>
public enum SiloPlane
{
    /// <summary>The silos take them to the council.</summary>
    Static,

    /// <summary>Grains do.</summary>
    Orleans,
}

/// <summary>Where Orleans keeps which silos there are.</summary>
public enum OrleansClustering
{
    /// <summary>In the memory of the first silo of the machines file.</summary>
    Development,

    /// <summary>In Redis.</summary>
    Redis,

    /// <summary>In PostgreSQL.</summary>
    AdoNet,

    /// <summary>On the council.</summary>
    Council,
}

/// <summary>What a silo needs on the Orleans plane.</summary>
public sealed record OrleansSettings
{
    /// <summary>
    /// The gateway's port, above the silo's own. Silos talk to each other at the TCP port that has the silo's number.
    /// </summary>
    public const int GatewayOffset = 40;

    /// <summary>The default port of the shared map's endpoint, above the silo's own.</summary>
    public const int MapOffset = 60;

    /// <summary>Where clients of the shared map connect; null for nowhere.</summary>
    public IPEndPoint? MapEndpoint { get; init; }

    /// <summary>Where it keeps its silos.</summary>
    public OrleansClustering Clustering { get; init; }

    /// <summary>How to reach that.</summary>
    public string Connection { get; init; } = "";

    /// <summary>The dashboard's password; empty: one is drawn.</summary>
    public string DashboardPassword { get; init; } = "";

    /// <summary>Certificate and key for TLS; empty: none.</summary>
    public string TlsCertificate { get; init; } = "";

    /// <summary>Who must have signed the others' certificates; empty: whom the system trusts.</summary>
    public string TlsAuthority { get; init; } = "";

    /// <summary>Whether both ends show certificates.</summary>
    public bool TlsMutual { get; init; }

    /// <summary>
    /// Whether the cluster's keys, where it has any, guard Orleans' links. False is for an Orleans cluster of your own
    /// that you secure yourself: each of its clients can then do what an operator can.
    /// </summary>
    public bool LinksUseKeys { get; init; } = true;

    /// <summary>
    /// The name (Orleans' ClusterId and ServiceId) under which a cluster's silos stand in a table that several clusters
    /// may share. It follows from the cluster's id, except for clusters that are older than this rule: their silos
    /// stand under "rum", and are upgraded one by one. Their ids are random, of version 4.
    /// </summary>
    public static string TableNameOf(Guid cluster) => cluster.Version == 4 ? "rum" : $"rum-{cluster:n}";

    /// <summary>Where a silo's gateway for Orleans clients listens.</summary>
    public static IPEndPoint GatewayOf(IPEndPoint silo) => new(silo.Address, silo.Port + GatewayOffset);
}
