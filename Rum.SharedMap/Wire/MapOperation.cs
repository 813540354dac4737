namespace Rum.SharedMap.Wire;

/// <summary>What a request does. The numbers are part of the protocol.</summary>
internal enum MapOperation : byte
{
    Get = 1,

    /// <summary>A get that returns no value.</summary>
    Refresh = 2,
    Set = 3,
    Remove = 4,

    /// <summary>Frees the segment of one partition.</summary>
    DeletePartition = 5,
}
