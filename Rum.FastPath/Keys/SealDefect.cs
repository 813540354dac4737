namespace Rum.FastPath.Keys;

/// <summary>Rules of sealed frames that a test may switch off.</summary>
internal enum SealDefect : byte
{
    /// <summary>All rules hold.</summary>
    None,

    /// <summary>A packet number is used for several frames of a key.</summary>
    RepeatsNumbers,

    /// <summary>A frame is taken as often as it comes.</summary>
    TakesReplays,
}
