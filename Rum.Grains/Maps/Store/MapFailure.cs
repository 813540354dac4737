using Rum.SharedMap.Wire;

namespace Rum.Grains.Maps.Store;

/// <summary>A partition cannot go on with its segment. The message goes to the client.</summary>
internal sealed class MapFailure(MapStatus status, string message) : Exception(message)
{
    public MapStatus Status => status;
}
