using System.Runtime.CompilerServices;

namespace Rum.FastPath.Keys;

/// <summary>What a sealed driver did. Read by other threads without a lock.</summary>
internal struct SealCounters
{
    /// <summary>Handshakes that gave a key.</summary>
    public long Handshakes;

    /// <summary>Key agreements (X25519) computed for handshakes that others began.</summary>
    public long Agreements;

    /// <summary>Frames taken that weren't sealed, where that is allowed.</summary>
    public long PlainFrames;

    /// <summary>Frames that were not taken, by <see cref="SealFault"/>.</summary>
    public SealFaultCounts Refused;
}

/// <summary>A counter for each <see cref="SealFault"/>.</summary>
[InlineArray((int)SealFault.Flood + 1)]
internal struct SealFaultCounts
{
    private long _first;
}
