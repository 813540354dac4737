namespace Rum.SharedMap.Wire;

/// <summary>Options of a request. The numbers are part of the protocol.</summary>
[Flags]
internal enum MapFlags : byte
{
    None = 0,

    /// <summary>The write applies only if the key has the expected version.</summary>
    Conditional = 1,

    /// <summary>An earlier attempt may have been applied, so this one must not apply it a second time.</summary>
    Repeated = 2,

    /// <summary>A partition whose pages are lost starts again empty.</summary>
    DiscardsLost = 4,
}
