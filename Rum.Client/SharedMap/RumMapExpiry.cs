namespace Rum;

/// <summary>When an entry expires, by the silos' clocks. The default is never; with both times, the earlier.</summary>
/// <param name="Lifetime">The time from the write.</param>
/// <param name="Sliding">The time from the last write, get or refresh.</param>
public readonly record struct RumMapExpiry(TimeSpan? Lifetime = null, TimeSpan? Sliding = null);
