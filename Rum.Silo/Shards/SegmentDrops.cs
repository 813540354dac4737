using Rum.Core.Council;
using Rum.FastPath.Server;

namespace Rum.Silo.Control;

internal static class SegmentDrops
{
    /// <summary>Drops segments concurrently.</summary>
    internal static async Task DropSegmentsAsync(this PageServer server, IEnumerable<Drop> drops)
    {
        // Task.WhenAll would finish on the thread pool, which the simulator does not control.
        foreach (Task dropped in drops.Select(drop => server.DropSegmentAsync(drop.Segment)).ToArray())
            await dropped;
    }
}
