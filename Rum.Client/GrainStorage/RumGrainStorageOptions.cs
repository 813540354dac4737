using Orleans.Storage;

namespace Rum;

/// <summary>The options of one grain storage provider.</summary>
public sealed class RumGrainStorageOptions : IStorageProviderSerializerOptions
{
    /// <summary>The map that holds the state. By default it is named "grains".</summary>
    public RumSharedMapOptions Map { get; } = new() { Name = "grains" };

    /// <summary>Turns state into bytes. The default is the silo's.</summary>
    public IGrainStorageSerializer GrainStorageSerializer { get; set; } = null!;

    /// <summary>
    /// Whether a write first deserializes the state again, and throws if that has lost anything, as JSON does with
    /// private members. The default is true, except for Orleans' binary serializer, whose members are explicit.
    /// </summary>
    public bool? VerifyState { get; set; }
}
