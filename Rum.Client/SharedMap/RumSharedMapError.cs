namespace Rum;

/// <summary>Why an operation on a <see cref="RumSharedMap"/> failed.</summary>
public enum RumSharedMapError
{
    /// <summary>No silo could serve it within the timeout. Nothing has changed.</summary>
    Unavailable,

    /// <summary>A silo or the connection failed during a write, which may or may not take effect.</summary>
    OutcomeUnknown,

    /// <summary>
    /// The map is at its size limit, the tenant at its quota, or the silos are full. The key keeps its value, except
    /// that the cache removes it.
    /// </summary>
    OutOfMemory,

    /// <summary>Every copy of a page of the map is lost. Restore a snapshot, or delete the map.</summary>
    DataLost,

    /// <summary>The key file is missing, invalid or refused.</summary>
    Forbidden,

    /// <summary>A segment with the map's name holds something else, or a newer format.</summary>
    Incompatible,
}
