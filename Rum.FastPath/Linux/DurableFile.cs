using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Rum.FastPath.Linux;

/// <summary>
/// Replaces or creates a file so that a crash leaves the whole old one or the whole new one. Without
/// <see cref="Commit"/>, disposing it changes nothing. Only its owner can read the new file. One task.
/// </summary>
internal sealed partial class DurableFile : IDisposable
{
    private readonly string _path;
    private readonly bool _ownsDirectory;

    private DurableFile(string path, string suffix, FileStreamOptions options, bool ownsDirectory)
    {
        (_path, _ownsDirectory) = (Path.GetFullPath(path), ownsDirectory);
        (options.Access, options.Share, options.UnixCreateMode) = (FileAccess.Write, FileShare.None, PrivateFile.Mode);
        Stream = new FileStream(_path + suffix, options);
    }

    /// <summary>Takes the new contents.</summary>
    public FileStream Stream { get; }

    /// <summary>For a path that a user chose, whose directory others may write.</summary>
    public static DurableFile Begin(string path) =>
        new(path, $".{Path.GetRandomFileName()}.part", new() { Mode = FileMode.CreateNew }, ownsDirectory: false);

    /// <summary>For a directory that this process has locked. It overwrites what a crash has left.</summary>
    public static DurableFile BeginInOwnDirectory(string path) =>
        new(path, ".new", new() { Mode = FileMode.Create, BufferSize = 0 }, ownsDirectory: true);

    /// <summary>Returns when a file's bytes and length are on the disk.</summary>
    public static void SyncData(SafeFileHandle file, string path) =>
        ErrnoException.Check(fdatasync(file), nameof(fdatasync), path);

    /// <summary>Returns when a directory's entries are on the disk.</summary>
    public static void SyncDirectory(string path)
    {
        int opened = Files.open(path, Descriptors.O_RDONLY | Descriptors.O_CLOEXEC);
        using var directory = new SafeFileHandle(ErrnoException.Check(opened, "open", path), ownsHandle: true);
        ErrnoException.Check(fsync(directory), nameof(fsync), path);
    }

    /// <summary>Writes the contents to the disk. Several files can do so before the first is committed.</summary>
    public void Sync()
    {
        Stream.Flush();
        SyncData(Stream.SafeFileHandle, Stream.Name);
    }

    /// <summary>Puts the new file in place, and returns when that is on the disk.</summary>
    public void Commit()
    {
        Sync();
        Stream.Dispose();
        File.Move(Stream.Name, _path, overwrite: true);
        try
        {
            SyncDirectory(Path.GetDirectoryName(_path)!);
        }
        catch (ErrnoException e) when (!_ownsDirectory && e.Number is Errno.EACCES or Errno.EINVAL)
        {
            // A user's directory may be unreadable, or on a file system that cannot sync directories.
        }
    }

    public void Dispose()
    {
        try
        {
            using (Stream)
                File.Delete(Stream.Name);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The failure that prevented the commit is the one to report.
        }
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fdatasync(SafeFileHandle file);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fsync(SafeFileHandle file);
}
