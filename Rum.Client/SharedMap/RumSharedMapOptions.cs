namespace Rum;

/// <summary>Which map to use, and how to reach it.</summary>
public sealed class RumSharedMapOptions
{
    /// <summary>The map's name within the tenant: 1 to 100 letters, digits, '-', '_' and '.'.</summary>
    public string Name { get; set; } = "default";

    /// <summary>
    /// The map endpoints of some silos, as <c>host[:port]</c> separated by commas. Any one serves the whole map.
    /// A name may have several addresses. The default is the local development silo.
    /// </summary>
    public string Endpoints { get; set; } = "127.0.0.1:7460";

    /// <summary>
    /// The file from <c>rum key tenant</c>. The default is RUM_KEY_FILE, or the key of the user's development silo.
    /// </summary>
    public string? KeyFile { get; set; }

    /// <summary>
    /// How long an operation waits for the silos, including a failover. The default is 30 seconds, and 5 for the cache.
    /// </summary>
    public TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Once every endpoint has failed and none has answered for this long, operations fail at once until one does.
    /// Null: each operation waits for its <see cref="Timeout"/>. The default is null, and one second for the cache.
    /// </summary>
    public TimeSpan? ConnectTimeout { get; set; }

    /// <summary>
    /// Whether a part of the map that has lost every copy of a page starts again empty, as suits a cache. By default
    /// its keys fail with <see cref="RumSharedMapError.DataLost"/>.
    /// </summary>
    public bool DiscardLostData { get; set; }

    /// <summary>
    /// The bytes of remote memory, for each copy, beyond which this client's writes do not grow the map: at least
    /// 1 MiB. Each of the 16 partitions gets an equal share, which a value must fit into. At the limit a write evicts
    /// cache entries, or else fails with <see cref="RumSharedMapError.OutOfMemory"/>. With null, a map has no limit,
    /// and a cache has an eighth of the cluster's capacity, or 256 MiB if that is more.
    /// </summary>
    public long? SizeLimit { get; set; }

    internal bool IsSameAs(RumSharedMapOptions other) =>
        (Name, Endpoints, KeyFile, Timeout) == (other.Name, other.Endpoints, other.KeyFile, other.Timeout)
        && (ConnectTimeout, DiscardLostData, SizeLimit)
            == (other.ConnectTimeout, other.DiscardLostData, other.SizeLimit);
}
