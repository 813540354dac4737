using Microsoft.Win32.SafeHandles;
using Rum.FastPath.Linux;

namespace Rum.Silo.Snapshots.Files;

/// <summary>This machine's file system.</summary>
internal sealed class LocalDisk : ISnapshotDisk
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    public static LocalDisk Instance { get; } = new();

    public IReadOnlyList<string> List(string directory) =>
        Directory.Exists(directory) ? Directory.GetFiles(directory) : [];

    public void CreateDirectory(string directory)
    {
        string full = Path.TrimEndingDirectorySeparator(Path.GetFullPath(directory));
        if (Directory.Exists(full) || Path.GetDirectoryName(full) is not { } parent)
            return;
        CreateDirectory(parent);
        Directory.CreateDirectory(full, OwnerOnly);
        DurableFile.SyncDirectory(parent);
    }

    // The pages are not encrypted. A file that is already there would keep its mode and its readers, so it is replaced.
    public IFileWriter Create(string path)
    {
        File.Delete(path);
        return new Writer(path);
    }

    public IFileReader Open(string path)
    {
        try
        {
            return new Reader(path);
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new SnapshotFileException($"{path} is missing");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or NotSupportedException)
        {
            throw new SnapshotFileException($"{path} cannot be read: {e.Message}");
        }
    }

    public (long Length, long Modified)? Stat(string path) =>
        new FileInfo(path) is { Exists: true } file ? (file.Length, file.LastWriteTimeUtc.Ticks) : null;

    public void Move(string from, string to) => File.Move(from, to, overwrite: true);

    public void Delete(string path) => File.Delete(path);

    public void SyncDirectory(string directory) => DurableFile.SyncDirectory(directory);

    internal static int ReadFully(SafeFileHandle file, Span<byte> to, long at)
    {
        int done = 0;
        while (done < to.Length && RandomAccess.Read(file, to[done..], at + done) is > 0 and int read)
            done += read;
        return done;
    }

    private sealed class Writer(string path) : IFileWriter
    {
        private readonly FileStream _file = new(
            path,
            new FileStreamOptions
            {
                Mode = FileMode.CreateNew,
                Access = FileAccess.Write,
                Share = FileShare.None,
                BufferSize = 0,
                UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
            }
        );

        public void Append(ReadOnlySpan<byte> bytes) => _file.Write(bytes);

        public void Sync() => DurableFile.SyncData(_file.SafeFileHandle, path);

        public void Dispose() => _file.Dispose();
    }

    private sealed class Reader : IFileReader
    {
        private readonly SafeFileHandle _file;

        public Reader(string path)
        {
            Name = path;
            _file = File.OpenHandle(path, options: FileOptions.SequentialScan);
            try
            {
                Length = RandomAccess.GetLength(_file);
            }
            catch
            {
                _file.Dispose();
                throw;
            }
        }

        public string Name { get; }

        public long Length { get; }

        public ValueTask<int> ReadAsync(Memory<byte> to, long at, CancellationToken stop)
        {
            stop.ThrowIfCancellationRequested();
            try
            {
                return new(ReadFully(_file, to.Span, at));
            }
            catch (IOException e)
            {
                throw new SnapshotFileException($"{Name} cannot be read at byte {at}: {e.Message}", e);
            }
        }

        public void Dispose() => _file.Dispose();
    }
}
