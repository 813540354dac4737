using System.Net;
using Microsoft.Extensions.Logging;
using Rum.Core.Configuration;
using Rum.FastPath.Drivers.Dpdk;
using Rum.FastPath.Keys;

namespace Rum.Silo.Configuration;

/// <summary>Which drivers a silo offers.</summary>
public enum SiloTransport
{
    /// <summary>UDP, and shared memory for clients on this machine.</summary>
    Auto,

    /// <summary>UDP alone.</summary>
    Udp,

    /// <summary>Shared memory for pages; UDP carries the control plane.</summary>
    SharedMemory,

    /// <summary>DPDK's ports for pages; UDP carries the control plane.</summary>
    Dpdk,
}

/// <summary>The settings of a silo, checked. Immutable.</summary>
public sealed record SiloSettings
{
    /// <summary>Address and UDP port by which others know and reach it.</summary>
    public required IPEndPoint Self { get; init; }

    /// <summary>Where its sockets are bound, when that is elsewhere; null: at <see cref="Self"/>.</summary>
    public IPEndPoint? ListensAt { get; init; }

    /// <summary>Address and port of its UDP socket.</summary>
    public IPEndPoint Listen => ListensAt ?? Self;

    /// <summary>
    /// Where this machine itself reaches that socket: what publishes a port for others needn't do so for the silo
    /// behind it.
    /// </summary>
    public IPEndPoint LocalAddress =>
        Listen.Address.Equals(IPAddress.Any) ? new IPEndPoint(IPAddress.Loopback, Listen.Port)
        : Listen.Address.Equals(IPAddress.IPv6Any) ? new IPEndPoint(IPAddress.IPv6Loopback, Listen.Port)
        : Listen;

    /// <summary>
    /// The silos of the machines file, in its order: where the council is looked for. A development silo has itself.
    /// </summary>
    public required IReadOnlyList<IPEndPoint> Silos { get; init; }

    /// <summary>Whether the machines file names hosts, whose addresses may be others later.</summary>
    public bool HasNames { get; init; }

    /// <summary>Finds <see cref="Silos"/> as they are now, and blocks on DNS; null without host names.</summary>
    internal Func<IEnumerable<IPEndPoint>>? ResolveSilos { get; init; }

    /// <summary>Whether no other silo is known from the machines file.</summary>
    public bool IsAlone => Silos.All(silo => silo.Equals(Self));

    /// <summary>The machines file, null for a development silo.</summary>
    public string? MachinesPath { get; init; }

    /// <summary>Its name.</summary>
    public required string Name { get; init; }

    /// <summary>Its MAC as the machines file says, empty for none.</summary>
    public string Mac { get; init; } = "";

    /// <summary>Its rack or zone.</summary>
    public string Label { get; init; } = "";

    /// <summary>Bytes offered, whole pages.</summary>
    public long Memory { get; init; } = 1L << 30;

    /// <summary>
    /// Whether it offers all of <see cref="Memory"/> however little its machine has free. Null: only if that exceeds
    /// the whole machine or cgroup, or for a development silo.
    /// </summary>
    public bool? Overcommit { get; init; }

    /// <summary>Drivers offered.</summary>
    public SiloTransport Transport { get; init; }

    /// <summary>
    /// Whether clients over shared memory may read pages out of this silo's memory without asking it.
    /// </summary>
    public bool DirectReads { get; init; } = true;

    /// <summary>EAL arguments and, behind "--", the driver's own; for <see cref="SiloTransport.Dpdk"/>.</summary>
    public DpdkOptions? Dpdk { get; init; }

    /// <summary>Where it serves this machine's programs as their agent; null for nowhere.</summary>
    internal string? AgentSocket { get; init; }

    /// <summary>Where its seat of the council is; null: it has none (a development silo's is in memory).</summary>
    public string? DataDirectory { get; init; }

    /// <summary>Where its part of snapshots is kept, null for nowhere.</summary>
    public string? SnapshotDirectory { get; init; }

    /// <summary>How often the leader makes one, zero for never.</summary>
    public TimeSpan SnapshotEvery { get; init; }

    /// <summary>How many of these are kept.</summary>
    public int SnapshotKeep { get; init; } = 3;

    /// <summary>Whether one is made before the silo ends.</summary>
    public bool SnapshotOnStop { get; init; }

    /// <summary>Whether lost segments return from snapshots without an operator's command.</summary>
    internal bool SnapshotRecovery { get; init; } = true;

    /// <summary>Whether an empty data directory becomes a new cluster.</summary>
    public bool Init { get; init; }

    /// <summary>The copies of a cluster that <see cref="Init"/> creates; 0: two, once it has two silos.</summary>
    internal byte Copies { get; init; }

    /// <summary>How long a stop waits for other silos to copy what only this one holds.</summary>
    internal TimeSpan HandOver { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>Address of the HTTP server, null for none.</summary>
    public IPEndPoint? Http { get; init; }

    /// <summary>
    /// Where others find the web pages, empty for nowhere: a server that listens on all addresses is asked at the
    /// silo's own.
    /// </summary>
    public string HttpUrl =>
        Http is null ? ""
        : Http.Address.Equals(IPAddress.Any) || Http.Address.Equals(IPAddress.IPv6Any)
            ? $"http://{new IPEndPoint(Self.Address, Http.Port)}"
        : $"http://{Http}";

    /// <summary>What readers of the web pages must show, empty for nothing.</summary>
    public string HttpToken { get; init; } = "";

    /// <summary>The collector of OpenTelemetry that metrics are sent to, null for none.</summary>
    public Uri? Otlp { get; init; }

    /// <summary>The file with the cluster's root key, null for none.</summary>
    public string? KeyFile { get; init; }

    /// <summary>What of frames that aren't sealed by a key.</summary>
    public SealRule Security { get; init; }

    /// <summary>Whether what operators create has no owner, so that every tenant may use it.</summary>
    internal bool SharesOperatorData { get; init; }

    /// <summary>Whether the silo looks for its key by itself: nobody named one, nor said that it has none.</summary>
    public bool FindsKey { get; init; }

    /// <summary>Threads that serve pages; 0: as suits the machine.</summary>
    public int Threads { get; init; }

    /// <summary>CPU of the first of them, -1 for any.</summary>
    public int Cpu { get; init; } = -1;

    /// <summary>How long a client may be silent.</summary>
    public TimeSpan Lease { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How long after that its session and its anonymous memory stay while nobody needs them; the leader's setting
    /// counts.
    /// </summary>
    public TimeSpan LeaseGrace { get; init; } = TimeSpan.FromHours(1);

    /// <summary>Without a sign of life for so long a silo counts as silent; the leader's setting counts.</summary>
    public TimeSpan Suspect { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Whether it is a development silo.</summary>
    public bool Dev { get; init; }

    /// <summary>The control plane, if a setting names it.</summary>
    public SiloPlane Plane { get; init; }

    /// <summary>Null for settings that a program has made: such a silo neither follows nor records a plane.</summary>
    internal PlaneSettings? PlaneSettings { get; init; }

    /// <summary>What Orleans needs; of no use on the static plane.</summary>
    public OrleansSettings Orleans { get; init; } = new();

    /// <summary>What is logged.</summary>
    public LogLevel LogLevel { get; init; } = LogLevel.Information;

    /// <summary>Whether messages are JSON objects.</summary>
    public bool LogJson { get; init; }

    /// <summary>
    /// Path of the Unix socket for shared memory: /tmp/rum-UID/PORT.sock, in a directory of mode 0700, so that only the
    /// same user reaches it.
    /// </summary>
    public string SharedMemoryPath => $"/tmp/rum-{HostIdentity.UserId}/{Self.Port}.sock";

    /// <summary>Whether the shared-memory driver is on.</summary>
    public bool SharedMemory => Transport is SiloTransport.Auto or SiloTransport.SharedMemory;
}
