using Orleans.CodeGeneration;

namespace Rum.Grains;

/// <summary>
/// The calls of a session's grain that only silos make, from version 0.4 on. The payloads have the encodings of RUM's
/// protocol.
/// </summary>
[Alias("rum.ISessionLifecycle")]
[Version(1)]
internal interface ISessionLifecycle : IGrainWithStringKey
{
    /// <summary>A heartbeat that the leader has counted, with the program's statistics.</summary>
    [Alias("Heartbeat")]
    Task HeartbeatAsync([Immutable] byte[] heartbeat);

    /// <summary>The program's statistics, with their history.</summary>
    [Alias("History")]
    Task<byte[]> HistoryAsync();

    /// <summary>Merges the statistics of an earlier or duplicate activation.</summary>
    [Alias("Inherit")]
    Task InheritAsync([Immutable] byte[] track);
}
