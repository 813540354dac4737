using Rum.Core.Snapshots;

namespace Rum.Silo.Snapshots.Files;

/// <summary>
/// Writes a snapshot file under a temporary name, syncs it and then renames it, so that a file with the final name is
/// complete. One task.
/// </summary>
internal sealed class SnapshotWriter : IDisposable
{
    private readonly ISnapshotDisk _disk;
    private readonly string _path;
    private readonly IFileWriter? _file;

    public SnapshotWriter(ISnapshotDisk disk, string path, SnapshotHeader header)
    {
        (_disk, _path) = (disk, path);
        try
        {
            disk.CreateDirectory(Directory);
            _file = disk.Create(Temporary);
            Encoder = new SnapshotEncoder(header, _file.Append);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public SnapshotEncoder Encoder { get; }

    private string Temporary => _path + SnapshotFiles.Unfinished;

    private string Directory => Path.GetDirectoryName(_path) is { Length: > 0 } directory ? directory : ".";

    /// <summary>Returns when the file is complete and durable.</summary>
    public void Finish()
    {
        Encoder.Finish();
        _file!.Sync();
        _file.Dispose();
        _disk.Move(Temporary, _path);
        _disk.SyncDirectory(Directory);
    }

    /// <summary>Removes the file unless it was finished.</summary>
    public void Dispose()
    {
        _file?.Dispose();
        try
        {
            _disk.Delete(Temporary);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The silo removes unfinished files before its next snapshot.
        }
    }
}
