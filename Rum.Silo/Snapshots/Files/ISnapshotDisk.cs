namespace Rum.Silo.Snapshots.Files;

/// <summary>The file operations of snapshots. The simulator replaces them with a disk that can lose power.</summary>
internal interface ISnapshotDisk
{
    /// <summary>The paths of a directory's files; none if it does not exist.</summary>
    IReadOnlyList<string> List(string directory);

    /// <summary>Creates a directory and its parents durably, unless it exists.</summary>
    void CreateDirectory(string directory);

    IFileWriter Create(string path);

    IFileReader Open(string path);

    /// <summary>A value that changes when the file is modified; null if it does not exist.</summary>
    (long Length, long Modified)? Stat(string path);

    void Move(string from, string to);

    void Delete(string path);

    void SyncDirectory(string directory);
}

/// <summary>A file that is being written.</summary>
internal interface IFileWriter : IDisposable
{
    void Append(ReadOnlySpan<byte> bytes);

    /// <summary>Returns when the file's bytes and length are on the disk.</summary>
    void Sync();
}

/// <summary>A snapshot file on this machine or on a silo. Reads of a local file complete synchronously.</summary>
internal interface IFileReader : IDisposable
{
    /// <summary>How messages name the file.</summary>
    string Name { get; }

    long Length { get; }

    /// <summary>Fills a buffer, unless the file ends first; returns how many bytes were read.</summary>
    ValueTask<int> ReadAsync(Memory<byte> to, long at, CancellationToken stop);
}

/// <summary>A snapshot file is missing, unreadable or damaged. The message names the file and the cause.</summary>
internal sealed class SnapshotFileException(string message, Exception? cause = null) : IOException(message, cause);
