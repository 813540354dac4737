using Rum.Core;

namespace Rum.Silo.Usage;

/// <summary>The cluster's session grains, as the leader sees them. Any thread.</summary>
internal interface ISessionGrains
{
    /// <summary>The latest statistics, without history. Silos that do not answer in time are left out.</summary>
    Task<IReadOnlyDictionary<SessionId, WatchedProgram>> ReadAsync();

    /// <summary>Empty if the grain does not answer in time.</summary>
    Task<PagingPoint[]> ReadHistoryAsync(SessionId session);
}

/// <param name="Silo">The name of its grain's silo.</param>
/// <param name="Track">Null if it has sent no statistics.</param>
internal sealed record WatchedProgram(string Silo, ProgramTrack? Track);
