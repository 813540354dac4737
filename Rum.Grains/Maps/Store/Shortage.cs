namespace Rum.Grains.Maps.Store;

/// <summary>Why an allocation failed.</summary>
/// <param name="Reason">For the client.</param>
/// <param name="Wanted">The free pages that it needs.</param>
/// <param name="Capacity">The most pages that the segment can have now.</param>
/// <param name="IsLimit">Whether more free memory in the cluster would not help.</param>
internal readonly record struct Shortage(string Reason, int Wanted, int Capacity, bool IsLimit);
