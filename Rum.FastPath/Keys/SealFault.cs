namespace Rum.FastPath.Keys;

/// <summary>Why a frame isn't taken where frames are sealed.</summary>
internal enum SealFault : byte
{
    /// <summary>It is.</summary>
    None,

    /// <summary>It isn't sealed, and must be.</summary>
    Plain,

    /// <summary>It is sealed by a key that isn't known here, or not any more.</summary>
    UnknownKey,

    /// <summary>Its seal is wrong: it was altered, or made up.</summary>
    Broken,

    /// <summary>It came before, or is too old to tell.</summary>
    Replayed,

    /// <summary>Only silos may send such frames, and it is from a program.</summary>
    Forbidden,

    /// <summary>A handshake by somebody who doesn't know the key that he names.</summary>
    WrongKey,

    /// <summary>Nobody looked at it: strangers sent too many (<see cref="FloodGate"/>).</summary>
    Flood,
}
