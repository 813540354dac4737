using System.Globalization;

namespace Rum.Mount;

/// <summary>A published version that a mount has open. Guarded by <see cref="FollowedName"/>.</summary>
/// <param name="index">Counts the versions of the mount, so that their files have different numbers.</param>
internal sealed class MountedVersion(FileTree tree, long index)
{
    public FileTree Tree => tree;

    /// <summary>In the mount's root.</summary>
    public string Name { get; } = tree.Version.ToString(CultureInfo.InvariantCulture);

    /// <summary>The nodes that the kernel knows, with the names by which it has found them.</summary>
    public Dictionary<ulong, (ulong Parent, string Name, long Lookups)> Known { get; } = [];

    /// <summary>Files and folders that are open or mapped.</summary>
    public int Openings { get; set; }

    public long UsedMs { get; set; } = Environment.TickCount64;

    /// <summary>The kernel was told to drop its name.</summary>
    public bool IsInvalidated { get; set; }

    public long NumberOf(long numberInTree) => (index << 32) | numberInTree;
}
