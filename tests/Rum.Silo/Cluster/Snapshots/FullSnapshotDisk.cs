using Rum.Silo.Snapshots.Files;

namespace Rum.Cluster.Tests.Snapshots;

/// <summary>The local disk, on which files can be created but not written.</summary>
internal sealed class FullSnapshotDisk : ISnapshotDisk
{
    public IFileWriter Create(string path) => new Writer(LocalDisk.Instance.Create(path));

    public IReadOnlyList<string> List(string directory) => LocalDisk.Instance.List(directory);

    public void CreateDirectory(string directory) => LocalDisk.Instance.CreateDirectory(directory);

    public IFileReader Open(string path) => LocalDisk.Instance.Open(path);

    public (long Length, long Modified)? Stat(string path) => LocalDisk.Instance.Stat(path);

    public void Move(string from, string to) => LocalDisk.Instance.Move(from, to);

    public void Delete(string path) => LocalDisk.Instance.Delete(path);

    public void SyncDirectory(string directory) => LocalDisk.Instance.SyncDirectory(directory);

    private sealed class Writer(IFileWriter file) : IFileWriter
    {
        public void Append(ReadOnlySpan<byte> bytes) => throw new IOException("No space left on device");

        public void Sync() => file.Sync();

        public void Dispose() => file.Dispose();
    }
}
