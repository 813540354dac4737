using System.Text;
using Rum.Cli.Snapshots;
using Rum.Core;
using Rum.FastPath.Linux;

namespace Rum.Cli.Files;

/// <summary>A local file, folder or symbolic link as it was when its tree was scanned.</summary>
internal sealed unsafe record LocalEntry(string Path, uint Mode, long Length, long ModifiedNs, long ChangedNs)
{
    private static readonly EnumerationOptions s_all = new() { AttributesToSkip = 0, IgnoreInaccessible = false };

    public string Name => System.IO.Path.GetFileName(Path);

    public uint Kind => Mode & FileModes.KindMask;

    public bool IsFolder => Kind == FileModes.Folder;

    public IReadOnlyList<LocalEntry> Children { get; private init; } = [];

    /// <summary>Of its files.</summary>
    public long TotalBytes => IsFolder ? Children.Sum(static it => it.TotalBytes) : Length;

    /// <summary>Scans a file or a tree. Only the path itself is followed if it is a symbolic link.</summary>
    public static LocalEntry Scan(string path)
    {
        LocalEntry top = Look(path, follows: true);
        return top.Kind is FileModes.Folder or FileModes.Regular
            ? top.WithChildren(depth: 0)
            : throw new IOException($"{path} is neither a regular file nor a directory");
    }

    /// <summary>The bytes of a file, or the target of a link.</summary>
    public Stream Open() =>
        Kind == FileModes.SymbolicLink
            ? new MemoryStream(Encoding.UTF8.GetBytes(new FileInfo(Path).LinkTarget ?? throw Changed()))
            : new FileStream(Path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite, 0);

    /// <summary>Throws unless so many bytes were all of it, and of one moment.</summary>
    public void RequireUnchanged(long bytesRead)
    {
        if (bytesRead != Length || Look(Path, follows: Kind != FileModes.SymbolicLink) != this)
            throw Changed();
    }

    private static LocalEntry Look(string path, bool follows)
    {
        stat_t found;
        if ((follows ? FastPath.Linux.Files.stat(path, &found) : FastPath.Linux.Files.lstat(path, &found)) == 0)
            return new(path, found.st_mode, found.st_size, found.st_mtim.Ns, found.st_ctim.Ns);
        string why = System.Runtime.InteropServices.Marshal.GetLastPInvokeErrorMessage();
        throw new IOException(
            path.Contains('\uFFFD') ? $"the name of {path} is not UTF-8; rename it" : $"cannot read {path}: {why}"
        );
    }

    private IOException Changed() => new($"{Path} has changed while it was read; try again when it is complete");

    private LocalEntry WithChildren(int depth)
    {
        if (!IsFolder)
            return this;
        List<LocalEntry> children = [];
        foreach (string path in Directory.EnumerateFileSystemEntries(Path, "*", s_all).Order(StringComparer.Ordinal))
        {
            LocalEntry child = Look(path, follows: false);
            if (child.Kind is FileModes.Folder or FileModes.Regular or FileModes.SymbolicLink)
                children.Add(child.WithChildren(depth + 1));
            else
                SnapshotWork.Warn($"leaving out {path}, which is a socket, pipe or device");
            if (
                child.Kind == FileModes.SymbolicLink
                && new FileInfo(path).LinkTarget is { } target
                && LeadsOut(target, depth)
            )
                SnapshotWork.Warn($"{path} stays a symbolic link, although {target} is outside the tree");
        }
        return this with { Children = children };
    }

    private static bool LeadsOut(string target, int depth) =>
        target.StartsWith('/') || target.Split('/').TakeWhile(static it => it == "..").Count() > depth;
}
