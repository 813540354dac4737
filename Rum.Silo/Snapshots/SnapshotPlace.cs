using Rum.Core;
using Rum.Core.Snapshots;

namespace Rum.Silo.Snapshots;

/// <summary>Where an extent stands in a file: its blocks are side by side, and all but the last are full.</summary>
/// <param name="Position">Of the first.</param>
/// <param name="Blocks">How many.</param>
internal readonly record struct SnapshotPlace(long Position, int Blocks)
{
    /// <summary>Bytes of a full block.</summary>
    public const int BlockBytes = SnapshotFormat.Block + (SnapshotFormat.PagesPerBlock * Layout.PageSize);

    /// <summary>Where one of its blocks begins.</summary>
    public long PositionOf(int block) => Position + ((long)block * BlockBytes);
}
