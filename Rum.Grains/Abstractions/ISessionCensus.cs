using Orleans.Services;

namespace Rum.Grains;

/// <summary>Answers for all session grains of one silo.</summary>
[Alias("rum.ISessionCensus")]
internal interface ISessionCensus : IGrainService
{
    /// <summary>The latest statistics of each session, without their history.</summary>
    [Alias("Read")]
    Task<Dictionary<ulong, byte[]>> ReadAsync();

    /// <summary>
    /// Whether a grain may migrate to this silo, which then restores its statistics if the migration fails.
    /// </summary>
    [Alias("Accept")]
    Task<bool> AcceptAsync(ulong session, [Immutable] byte[] track);
}
