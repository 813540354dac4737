using Orleans.CodeGeneration;

namespace Rum.Grains;

/// <summary>The grain of anonymous memory, as the grain of its session calls it.</summary>
[Alias("rum.IAllocatedSegment")]
[Version(1)]
internal interface IAllocatedSegment : IGrainWithStringKey
{
    /// <summary>Activates it with what the allocation has returned, so that it need not ask the council.</summary>
    [Alias("Activate")]
    Task ActivateAsync(ushort firstShard);
}
