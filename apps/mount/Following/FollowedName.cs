using System.Text;
using Rum.Core;
using Rum.FastPath.Linux;

namespace Rum.Mount;

/// <summary>
/// The versions of a published name, read-only. The root has each under its number, and the symbolic link
/// <c>current</c> to the newest. Each version has nodes of its own, so no file or mapping can mix two. A superseded
/// version is closed once the kernel has forgotten all of them.
/// </summary>
internal sealed class FollowedName : IFileSystem
{
    private const string LinkName = "current";
    private const ulong LinkNode = 2;

    // 0222, 0555 and 0777.
    private const uint WriteBits = 0x92,
        RootPermissions = 0x16D,
        LinkPermissions = 0x1FF;

    // So long a program has between reading the link and using the version.
    private const long GraceMs = 2000;

    private readonly Lock _gate = new();
    private readonly List<MountedVersion> _versions = [];
    private readonly Dictionary<ulong, MountedVersion> _owners = [];
    private MountedVersion? _current;
    private long _count;
    private FileStamps _stamps = FileStamps.At(FileStamps.NsOf(DateTime.UtcNow));

    /// <summary>The number of the version that <c>current</c> leads to; 0 if there is none.</summary>
    public ulong Current => _current?.Tree.Version ?? 0;

    /// <summary>Makes a version the current one; null for none.</summary>
    public void Switch(FileTree? next)
    {
        lock (_gate)
        {
            _current?.UsedMs = Environment.TickCount64;
            _current = next is null ? null : new(next, ++_count);
            _stamps = FileStamps.At(FileStamps.NsOf(DateTime.UtcNow));
            if (_current is not null)
                _versions.Add(_current);
        }
    }

    /// <summary>Closes superseded versions that no program uses, or asks the kernel to forget them.</summary>
    /// <param name="isWorkedIn">Whether a process has its working directory in the version with a name.</param>
    public void Retire(FuseSession kernel, Func<string, bool> isWorkedIn)
    {
        MountedVersion[] versions;
        lock (_gate)
            versions = [.. _versions];
        foreach (MountedVersion version in versions)
        {
            List<(ulong Parent, string Name)> names;
            bool isForgotten;
            lock (_gate)
            {
                if (version == _current || version.Openings > 0 || Environment.TickCount64 - version.UsedMs < GraceMs)
                    continue;
                // Dropping its own name drops all below it, except what is in use, or was found from there since.
                names =
                [
                    .. version
                        .Known.Values.Where(it => version.IsInvalidated || it.Parent == IFileSystem.Root)
                        .Select(static it => (it.Parent, it.Name)),
                ];
                isForgotten = version.Known.Count == 0 && _versions.Remove(version);
            }
            if (isForgotten)
                FileError.Try(version.Tree.Dispose);
            // getcwd fails in a folder whose name was dropped.
            else if (!isWorkedIn(version.Name))
            {
                version.IsInvalidated = true;
                names.ForEach(it => kernel.Invalidate(it.Parent, it.Name));
            }
        }
    }

    public double CachedSeconds(ulong node) => node is IFileSystem.Root or LinkNode ? 0 : IFileSystem.ForEver;

    public FileFacts? Lookup(ulong parent, string name)
    {
        lock (_gate)
        {
            if (parent != IFileSystem.Root)
                return Remember(Use(parent), parent, name, new FileNode((nint)parent).Lookup(name));
            if (name == LinkName)
                return _current is null ? null : Describe(LinkNode);
            if (_versions.FindLast(it => it.Name == name) is { } version)
                return Remember(version, parent, name, version.Tree.HoldRoot());
            // This makes the kernel resolve the whole path again, for a program that has read the link long ago.
            return ulong.TryParse(name, out ulong number) && number < Current
                ? throw new FileError(Errno.ESTALE)
                : null;
        }
    }

    public void Forget(ulong node, long lookups)
    {
        lock (_gate)
        {
            if (_owners.GetValueOrDefault(node) is not { } version)
                return;
            (ulong parent, string name, long count) = version.Known[node];
            version.Known[node] = (parent, name, count - lookups);
            if (count <= lookups)
                _ = version.Known.Remove(node) && _owners.Remove(node);
            new FileNode((nint)node).Release(lookups);
        }
    }

    public FileFacts Describe(ulong node)
    {
        lock (_gate)
        {
            if (node is not (IFileSystem.Root or LinkNode))
                return Show(Use(node), new FileNode((nint)node).Describe());
            return new()
            {
                Handle = (nint)node,
                Number = (long)node,
                Mode = node == LinkNode ? FileModes.SymbolicLink | LinkPermissions : FileModes.Folder | RootPermissions,
                Links = 1,
                Length = node == LinkNode ? _current?.Name.Length ?? 0 : 0,
                Stamps = _stamps,
            };
        }
    }

    public byte[] ReadLink(ulong node) =>
        node == LinkNode
            ? Encoding.ASCII.GetBytes(_current?.Name ?? throw new FileError(Errno.ENOENT))
            : new FileNode((nint)node).ReadLink();

    public IEnumerable<(string Name, long Number, uint Mode)> List(ulong node)
    {
        lock (_gate)
        {
            if (node != IFileSystem.Root)
            {
                MountedVersion version = Use(node);
                return new FileNode((nint)node).List().Select(it => (it.Name, version.NumberOf(it.Number), it.Mode));
            }
            // The mode 0 makes programs ask whether a version is a folder or a file.
            List<(string, long, uint)> entries = [(".", 1, FileModes.Folder), ("..", 1, FileModes.Folder)];
            entries.AddRange(
                _versions.DistinctBy(static it => it.Name).Select(static it => (it.Name, it.NumberOf(1), 0u))
            );
            if (_current is not null)
                entries.Add((LinkName, (long)LinkNode, FileModes.SymbolicLink));
            return entries;
        }
    }

    public nint Open(ulong node, bool writes)
    {
        Count(node, 1);
        return 0;
    }

    public void Release(ulong node, nint opening) => Count(node, -1);

    public int Read(ulong node, long offset, Span<byte> to) => new FileNode((nint)node).Read(offset, to);

    public (long TotalBytes, long FreeBytes, long Files, long FilesMax) Measure() => default;

    private static FileFacts Show(MountedVersion version, FileFacts facts) =>
        facts with
        {
            Number = version.NumberOf(facts.Number),
            Mode = facts.Kind == FileModes.SymbolicLink ? facts.Mode : facts.Mode & ~WriteBits,
        };

    private FileFacts? Remember(MountedVersion version, ulong parent, string name, FileFacts? found)
    {
        version.UsedMs = Environment.TickCount64;
        if (found is not { } facts)
            return null;
        ulong node = (ulong)facts.Handle;
        version.Known[node] = (parent, name, version.Known.GetValueOrDefault(node).Lookups + 1);
        _owners[node] = version;
        return Show(version, facts);
    }

    private MountedVersion Use(ulong node)
    {
        MountedVersion version = _owners.GetValueOrDefault(node) ?? throw new FileError(Errno.ESTALE);
        version.UsedMs = Environment.TickCount64;
        return version;
    }

    private void Count(ulong node, int openings)
    {
        lock (_gate)
        {
            if (node != IFileSystem.Root)
                Use(node).Openings += openings;
        }
    }
}
