namespace Rum.Core.Council;

/// <summary>The state of the worst page of a shard or segment. A greater value is worse.</summary>
internal enum DataHealth : byte
{
    Whole,

    /// <summary>It can be read, but has fewer copies than it should.</summary>
    Degraded,

    /// <summary>All its copies are on unresponsive silos.</summary>
    Unreachable,

    Lost,
}
