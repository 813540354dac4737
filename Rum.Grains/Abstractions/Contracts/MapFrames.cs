namespace Rum.Grains;

/// <summary>Frames of the shared map's protocol, as they travel between a client and its endpoint.</summary>
[GenerateSerializer, Immutable, Alias("rum.MapFrames")]
public sealed record MapFrames([property: Id(0)] byte[] Bytes);
