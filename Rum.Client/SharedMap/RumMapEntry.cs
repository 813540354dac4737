namespace Rum;

/// <summary>A value of a <see cref="RumSharedMap"/>.</summary>
/// <param name="Value">A copy that belongs to the caller.</param>
/// <param name="Version">Identifies the write that stored it. Versions are never 0, and have no order.</param>
public readonly record struct RumMapEntry(byte[] Value, long Version);
