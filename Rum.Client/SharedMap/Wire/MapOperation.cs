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

    // Protocol 2 adds the following.

    /// <summary>Adds the request's 8-byte value to a decimal integer, and returns the new text.</summary>
    Increment = 6,

    /// <summary>A get that does not count as a use. <see cref="EntryTerms"/> follow the value.</summary>
    Peek = 7,

    /// <summary>
    /// Returns a <see cref="KeyList"/> with some keys of a partition that begin with the request's key. The versions
    /// of request and reply are the positions to continue from; 0 is the start, and the end.
    /// </summary>
    ListKeys = 8,

    /// <summary>Returns a <see cref="PartitionSize"/>.</summary>
    Measure = 9,

    /// <summary>A partition evicts and shrinks by as many bytes as the version specifies.</summary>
    Release = 10,
}
