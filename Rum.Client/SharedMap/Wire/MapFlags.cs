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

    // Protocol 2 adds the following.

    /// <summary>An unconditional set stores a cache entry. If it lacks memory, it removes the old value.</summary>
    Evictable = 8,

    /// <summary>The frame ends with <see cref="MapRequest.SizeLimit"/>.</summary>
    Limited = 16,
}
