using System.Net;
using System.Security.Cryptography.X509Certificates;
using Rum.KeyValue.Devices;
using Rum.KeyValue.Engine;

namespace Rum.KeyValue;

/// <summary>What a <see cref="KeyValueServer"/> is made with.</summary>
internal sealed record KeyValueServerOptions
{
    /// <summary>The least <see cref="Memory"/>.</summary>
    public const long MemoryMin = MemoryPlan.TotalMin;

    /// <summary>The most <see cref="Memory"/>, 1 TiB.</summary>
    public const long MemoryMax = 1L << 40;

    /// <summary>Where it listens; empty: nowhere, and only this process uses it.</summary>
    public IReadOnlyList<IPEndPoint> Addresses { get; init; } = [];

    /// <summary>
    /// Where clients and the other servers of a cluster reach it; null: it is alone, and has all keys.
    /// </summary>
    public IPEndPoint? ClusterAddress { get; init; }

    /// <summary>Bytes of this machine's memory for data.</summary>
    public long Memory { get; init; } = 1L << 30;

    /// <summary>How often what was written goes to the silos; zero: before it is acknowledged.</summary>
    public TimeSpan Commit { get; init; }

    /// <summary>How often a checkpoint is made, at whole seconds.</summary>
    public TimeSpan Checkpoint { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>What INFO reports, and whose form scores have; null: the engine's version.</summary>
    public Version? RedisVersion { get; init; }

    /// <summary>The password of the default user; empty: none is asked for.</summary>
    public string Password { get; init; } = "";

    /// <summary>A file of users and what they may do, as Redis has it; empty: there is one user.</summary>
    public string AclFile { get; init; } = "";

    /// <summary>The certificate with its key; null: connections are in clear.</summary>
    public X509Certificate2? Certificate { get; init; }

    /// <summary>
    /// The most that is written until a checkpoint gives room back: all that is in memory and in no silo yet, and what
    /// cleaning copies before.
    /// </summary>
    public long CheckpointBytes(long unsavedBytes) =>
        Math.Clamp(unsavedBytes, MemoryMin, Memory) + (2 * LogCompactor.PartMin);

    /// <summary>Called when a client says SHUTDOWN; it ends the server, but not before it returns.</summary>
    public Action Stop { get; init; } = static () => { };

    /// <summary>Where the data goes.</summary>
    public required SiloStore Devices { get; init; }
}
