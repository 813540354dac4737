using System.Text;
using Rum.Cli.Snapshots;
using Rum.Core;
using Rum.FastPath.Linux;
using Rum.Silo.Snapshots.Files;

namespace Rum.Cli.Files;

/// <summary>
/// Copies a tree from the silos, with its modes, times of modification and symbolic links. The tree may be another
/// tenant's, so nothing is written through a link, and no file becomes setuid.
/// </summary>
internal sealed unsafe class TreeDownload(bool replaces, ByteProgress progress, CancellationToken stop)
{
    // 0777.
    private const uint Permissions = 0x1FF;
    private const int CurrentDirectory = -100,
        NoFollow = 0x100;

    private const UnixFileMode PrivateFile = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private readonly byte[] _buffer = GC.AllocateUninitializedArray<byte>(4 << 20, pinned: true);

    /// <summary>Copies a folder's contents into a local directory, which is created if needed.</summary>
    public void Run(FileNode from, string to)
    {
        progress.Begin("copied", 0);
        bool isNew = !Directory.Exists(to);
        Directory.CreateDirectory(to, PrivateFile | UnixFileMode.UserExecute);
        CopyChildren(from, to);
        if (isNew)
            CopyStamps(from.Describe(), to);
    }

    private static void CopyStamps(in FileFacts facts, string to)
    {
        if (facts.Kind != FileModes.SymbolicLink)
            File.SetUnixFileMode(to, (UnixFileMode)(facts.Mode & Permissions));
        timespec* times = stackalloc[] {
            timespec.OfNs(facts.Stamps.AccessedNs),
            timespec.OfNs(facts.Stamps.ModifiedNs),
        };
        ErrnoException.Check(FastPath.Linux.Files.utimensat(CurrentDirectory, to, times, NoFollow), "utimensat", to);
    }

    private void CopyChildren(FileNode from, string to)
    {
        foreach ((string name, _, _) in from.List()[2..])
        {
            stop.ThrowIfCancellationRequested();
            FileFacts facts = from.Lookup(name) ?? throw new IOException($"'{name}' in {to} cannot be copied");
            using var entry = new FileNode(facts.Handle);
            string path = Path.Join(to, name);
            if (facts.Kind is FileModes.Folder or FileModes.Regular or FileModes.SymbolicLink)
                Copy(entry, facts, path);
            else
                SnapshotWork.Warn($"leaving out {path}, which is a socket or pipe");
        }
    }

    private void Copy(FileNode from, in FileFacts facts, string to)
    {
        stat_t old;
        bool exists = FastPath.Linux.Files.lstat(to, &old) == 0,
            isFolder = exists && (old.st_mode & FileModes.KindMask) == FileModes.Folder;
        if (isFolder && facts.Kind != FileModes.Folder)
            throw new IOException($"{to} is a directory, and cannot become a file; remove it first");
        if (exists && !isFolder && !replaces)
            throw new IOException($"{to} exists; add --force to replace it");
        if (exists && !isFolder && facts.Kind != FileModes.Regular)
            File.Delete(to);
        if (facts.Kind == FileModes.Folder)
            CopyChildren(from, Directory.CreateDirectory(to, PrivateFile | UnixFileMode.UserExecute).FullName);
        else if (facts.Kind == FileModes.SymbolicLink)
            File.CreateSymbolicLink(to, Encoding.UTF8.GetString(from.ReadLink()));
        else
            CopyBytes(from, to);
        CopyStamps(facts, to);
    }

    // The file gets its name last, so that a copy that fails leaves none.
    private void CopyBytes(FileNode from, string to)
    {
        string unfinished = Path.Join(Path.GetDirectoryName(to), $".rum-{Path.GetRandomFileName()}");
        try
        {
            var options = new FileStreamOptions
            {
                Mode = FileMode.CreateNew,
                Access = FileAccess.Write,
                BufferSize = 0,
                UnixCreateMode = PrivateFile,
            };
            using (var file = new FileStream(unfinished, options))
            {
                for (int read; (read = from.Read(file.Position, _buffer)) > 0; progress.Add(read))
                {
                    stop.ThrowIfCancellationRequested();
                    if (_buffer.AsSpan(0, read).ContainsAnyExcept((byte)0))
                        file.Write(_buffer, 0, read);
                    else
                        file.SetLength(file.Seek(read, SeekOrigin.Current));
                }
            }
            File.Move(unfinished, to, overwrite: true);
        }
        catch
        {
            File.Delete(unfinished);
            throw;
        }
    }
}
