using Rum.Core;

namespace Rum.Session;

/// <summary>
/// Keeps the handles that this process has of a named segment at the same length while it grows. It can shrink only
/// while it has one handle. Any thread.
/// </summary>
internal static class SharedLengths
{
    private static readonly Dictionary<(object Session, SegmentId Id), List<RumSegment>> Handles = [];

    /// <summary>The segment may have grown since this handle was mapped.</summary>
    internal static RumSegment Add(RumSegment handle)
    {
        lock (Handles)
        {
            if (Handles.TryGetValue(KeyOf(handle), out List<RumSegment>? others))
            {
                handle.Extend(others.Max(static other => other.Length));
                others.Add(handle);
            }
            else if (!handle.Key.IsAnonymous)
                Handles[KeyOf(handle)] = [handle];
        }
        return handle;
    }

    /// <summary>Before it is unmapped.</summary>
    internal static void Remove(RumSegment handle)
    {
        lock (Handles)
            if (Handles.TryGetValue(KeyOf(handle), out List<RumSegment>? all) && all.Remove(handle) && all.Count == 0)
                Handles.Remove(KeyOf(handle));
    }

    internal static void Extend(RumSegment handle, long bytes)
    {
        lock (Handles)
            foreach (RumSegment each in Handles.GetValueOrDefault(KeyOf(handle)) ?? [handle])
                each.Extend(bytes);
    }

    private static (object, SegmentId) KeyOf(RumSegment handle) => (handle.Session, handle.Id);
}
