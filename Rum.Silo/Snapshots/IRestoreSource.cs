using Rum.Core.Council;
using Rum.Core.Snapshots;
using Rum.FastPath.Server;
using Rum.Silo.Snapshots.Files;

namespace Rum.Silo.Snapshots;

/// <summary>Where a restore gets its segments and pages. Calls block, and throw <see cref="IOException"/>.</summary>
internal interface IRestoreSource : IDisposable
{
    /// <summary>The header of the newest snapshot: its name, its tenants and the list of segments.</summary>
    SnapshotHeader Header { get; }

    ByteProgress Progress { get; }

    /// <summary>Whether <see cref="Prepare"/> finds all damage. Otherwise only <see cref="Read"/> does.</summary>
    bool VerifiesFirst { get; }

    /// <summary>
    /// Finds out as much as possible before the cluster is changed. Returns each segment with the header of the
    /// snapshot from which it comes.
    /// </summary>
    IReadOnlyList<(SnapshotSegment Segment, SnapshotHeader From)> Prepare(
        SnapshotSegment[] selected,
        bool acceptLoss,
        CancellationToken stop
    );

    /// <summary>
    /// Passes every block to <paramref name="take"/>, and returns the extents that come back as lost.
    /// </summary>
    IReadOnlyList<(SnapshotSegment Segment, long Extent)> Read(Action<PageBlock> take, CancellationToken stop);
}
