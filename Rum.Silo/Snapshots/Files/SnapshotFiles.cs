using System.Globalization;
using Rum.Core.Council;

namespace Rum.Silo.Snapshots.Files;

/// <summary>
/// The names of a silo's snapshot files. Each generation of a council has its own names: one that was recovered from
/// an old disk does not know the last snapshots before that, and must neither remove nor overwrite their files.
/// </summary>
internal static class SnapshotFiles
{
    public const string Extension = ".rumsnap";

    /// <summary>Appended to the name of a file while it is being written.</summary>
    public const string Unfinished = ".part";

    /// <summary>The most repair files of one snapshot on one silo.</summary>
    public const int RepairsMax = 255;

    private const string RepairMark = ".repair";
    private const int RepairShift = 56;

    /// <summary>The file number of a snapshot's repair file, counted from 1. It is never stored.</summary>
    public static ulong Repair(ulong snapshot, int repair) => snapshot | ((ulong)repair << RepairShift);

    public static ulong SnapshotOf(ulong file) => file & ((1UL << RepairShift) - 1);

    public static bool IsRepair(string path) => Path.GetFileName(path).Contains(RepairMark, StringComparison.Ordinal);

    /// <summary>The repair files of this cluster and generation, finished or not, with their snapshot.</summary>
    public static IEnumerable<(string Path, ulong Snapshot)> RepairsOf(IEnumerable<string> paths, ClusterView view) =>
        paths
            .Where(IsRepair)
            .SelectMany(path => Of([path], view, path[path.LastIndexOf(RepairMark, StringComparison.Ordinal)..]));

    /// <summary>A silo's file of a snapshot.</summary>
    public static string PathOf(string directory, ClusterView view, ulong snapshot) =>
        Path.Combine(directory, $"{Prefix(view)}{NameOf(snapshot)}{Extension}");

    /// <summary>The file of another snapshot of the same silo and generation, next to this one.</summary>
    public static string Beside(string path, ulong snapshot)
    {
        string name = Path.GetFileName(path);
        return Path.Combine(
            Path.GetDirectoryName(path)!,
            $"{name[..(name.LastIndexOf('-') + 1)]}{snapshot}{Extension}"
        );
    }

    /// <summary>
    /// The files of this cluster and generation, with their snapshot's number. Those of other clusters are left alone:
    /// this cluster may have been restored from them.
    /// </summary>
    public static IEnumerable<(string Path, ulong Snapshot)> Of(
        IEnumerable<string> paths,
        ClusterView view,
        string suffix
    )
    {
        string prefix = Prefix(view);
        foreach (string path in paths)
        {
            string name = Path.GetFileName(path);
            if (
                name.StartsWith(prefix, StringComparison.Ordinal)
                && name.EndsWith(suffix, StringComparison.Ordinal)
                && ulong.TryParse(
                    name[prefix.Length..^suffix.Length],
                    NumberStyles.None,
                    CultureInfo.InvariantCulture,
                    out ulong snapshot
                )
            )
                yield return (path, snapshot);
        }
    }

    private static string NameOf(ulong file) =>
        file == SnapshotOf(file) ? $"{file}" : $"{SnapshotOf(file)}{RepairMark}{file >> RepairShift}";

    private static string Prefix(ClusterView view) =>
        $"{view.ClusterId:N}"[..12] + (view.Generation > 1 ? $"-g{view.Generation}-" : "-");
}
