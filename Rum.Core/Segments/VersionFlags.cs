namespace Rum.Core.Council;

/// <summary>The flags that publishing gives segments. They are stored, and occur from feature level 3 on.</summary>
internal static class VersionFlags
{
    /// <summary>It never has a writer again. Snapshots and exports keep this flag.</summary>
    public const SegmentFlags Published = (SegmentFlags)32;

    /// <summary>Its name was deleted or refers to a newer version. It is freed when its last reader leaves.</summary>
    public const SegmentFlags Superseded = (SegmentFlags)64;

    /// <summary>For reports; null for an ordinary segment.</summary>
    public static string? TextOf(SegmentFlags flags) =>
        (flags & Superseded) != 0 ? "superseded"
        : (flags & Published) != 0 ? "published"
        : null;
}
