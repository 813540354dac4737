using Rum.FastPath.Client;

namespace Rum.Grains.Maps.Store;

/// <summary>A segment that is open for writing. Each page is written atomically, and starts as zeros.</summary>
internal interface IMapSegment
{
    int Pages { get; }

    /// <summary>True only while no other writer can have opened the segment.</summary>
    bool IsLeased { get; }

    /// <summary>Transfers pages in any order; a completed write is on all replicas.</summary>
    /// <exception cref="MapFailure">Any of the writes may have been applied.</exception>
    Task TransferAsync(List<PageTransfer> transfers);

    /// <summary>Null if it is resized, else why there is no capacity.</summary>
    /// <exception cref="MapFailure">The council did not decide it.</exception>
    Task<string?> TryResizeAsync(int pages);
}
