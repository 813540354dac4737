namespace Rum.SharedMap.Wire;

/// <summary>The outcome of a request or a handshake. The numbers are part of the protocol.</summary>
internal enum MapStatus : byte
{
    Ok = 0,
    Absent = 1,

    /// <summary>The key has another version than the expected one.</summary>
    Conflict = 2,

    /// <summary>Not applied; send it again after a pause.</summary>
    Unavailable = 3,

    /// <summary>Not applied, because enough reply bytes are under way; send it again at once.</summary>
    Deferred = 4,

    /// <summary>It may have been applied, or may still be; send it again as <see cref="MapFlags.Repeated"/>.</summary>
    Interrupted = 5,

    /// <summary>A repeated write can neither be confirmed nor applied safely.</summary>
    Unknown = 6,
    OutOfMemory = 7,
    Lost = 8,
    Forbidden = 9,
    Incompatible = 10,
}
