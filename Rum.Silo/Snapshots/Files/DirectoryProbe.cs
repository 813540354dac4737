using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.Snapshots.Files;

/// <summary>
/// Finds out whether a silo can use its snapshot directory, by writing a marker with its number and incarnation there.
/// The files of all silos have the same names, so of those that share a directory only the first may write.
/// </summary>
internal sealed class DirectoryProbe(ISnapshotDisk disk, string directory, TimeProvider time)
{
    public const string NoDirectory = "it has no snapshot directory; start it with --snapshots or --data";

    // A nearly full disk takes the marker but no snapshot, so a failed write counts for this long.
    private static readonly TimeSpan FailureLasts = TimeSpan.FromMinutes(2);

    private volatile Failure? _failure;

    private sealed record Failure(string Reason, long Timestamp);

    /// <summary>Why a snapshot file could not be written lately; empty if all could. Any thread.</summary>
    public string WriteFailure
    {
        get => _failure is { } it && time.GetElapsedTime(it.Timestamp) < FailureLasts ? it.Reason : "";
        set => _failure = new Failure(value, time.GetTimestamp());
    }

    /// <summary>Why the directory cannot be used; empty if it can.</summary>
    public string Run(ClusterView view, SiloId self)
    {
        string marker = MarkerOf(view, view.Members.First(it => it.Id == self));
        try
        {
            disk.CreateDirectory(directory);
            using (IFileWriter file = disk.Create(marker + SnapshotFiles.Unfinished))
            {
                file.Append("A RUM silo keeps its snapshots in this directory.\n"u8);
                file.Sync();
            }
            disk.Move(marker + SnapshotFiles.Unfinished, marker);
            foreach (string path in disk.List(directory).Where(it => Path.GetFileName(it) != Path.GetFileName(marker)))
                if (Path.GetFileName(path).StartsWith(PrefixOf(view, self), StringComparison.Ordinal))
                    disk.Delete(path);
            return Conflict(view, self) ?? "";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return $"{directory} cannot be written: {e.Message}";
        }
    }

    /// <summary>Why the directory is another silo's; null if it is not. Any thread.</summary>
    public string? Conflict(ClusterView view, SiloId self) =>
        view.Members.FirstOrDefault(it =>
            it.Id.Value < self.Value
            && it.State is MemberState.Up or MemberState.Draining
            && disk.Stat(MarkerOf(view, it)) is not null
        )
            is { } owner
            ? $"silo {owner.Name} uses {directory} too, and they would overwrite each other's files; "
                + "give one of the two another --snapshots, and then take a new snapshot"
            : null;

    private string MarkerOf(ClusterView view, Member silo) =>
        Path.Combine(directory, $"{PrefixOf(view, silo.Id)}{silo.Incarnation.Value:x}");

    private static string PrefixOf(ClusterView view, SiloId silo) => $".silo-{view.ClusterId:N}-{silo.Value}-";
}
