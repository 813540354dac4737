using Rum.Core;

namespace Rum.FastPath.Server;

/// <summary>
/// Pages that this silo had before it ended, or had saved: a cache of bytes for learning. It may be as old and as
/// incomplete as it likes: an image counts only where its version is the very one that the lead has now.
/// </summary>
internal interface IOldPages
{
    /// <summary>Whether there may be pages of an extent. Asked on the data thread: it must answer at once.</summary>
    bool Has(SegmentId segment, uint extent);

    /// <summary>
    /// Begins to look for pages, on whatever thread, which calls <see cref="OldRead.Complete"/> when it is through.
    /// False: not now; nothing was begun. Called on the data thread.
    /// </summary>
    bool TryBegin(OldRead read);
}
