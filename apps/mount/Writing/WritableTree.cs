using Rum.Core;
using Rum.FastPath.Linux;

namespace Rum.Mount;

/// <summary>
/// A directory that this process writes. The library has the tree, and stores each change of a name before it returns.
/// </summary>
/// <param name="buffers">How many files can gather small writes at a time.</param>
/// <param name="timeout">RUM_FAULT_TIMEOUT.</param>
internal sealed class WritableTree(FileTree tree, int buffers, TimeSpan timeout) : IFileSystem
{
    private const long MeasureMs = 1000;

    private readonly WriteBuffers _buffers = new(buffers);

    // Those that are open for writing or have failed ranges.
    private readonly Dictionary<ulong, WrittenFile> _written = [];
    private readonly Lock _measuring = new();
    private (long TotalBytes, long FreeBytes, long Files, long FilesMax) _capacity;
    private long _measuredMs = -MeasureMs;

    public bool HasWriters
    {
        get
        {
            lock (_written)
                return _written.Count > 0;
        }
    }

    public double CachedSeconds(ulong node) => IFileSystem.ForEver;

    public FileFacts? Lookup(ulong parent, string name) =>
        NodeOf(parent).Lookup(name) is { } facts ? Describe((ulong)facts.Handle) : null;

    public void Forget(ulong node, long lookups)
    {
        if (node == IFileSystem.Root)
            return;
        lock (_written)
        {
            if (_written.GetValueOrDefault(node) is { Openings: 0 } damaged)
            {
                // The handle stays the same while the library's count of it is above zero.
                damaged.KeptLookups += lookups;
                if (NodeOf(node).Describe().Links > 0)
                    return;
                (lookups, damaged.KeptLookups) = (damaged.KeptLookups, 0);
                _written.Remove(node);
            }
        }
        NodeOf(node).Release(lookups);
    }

    public FileFacts Describe(ulong node) => Find(node)?.Describe() ?? NodeOf(node).Describe();

    public byte[] ReadLink(ulong node) => NodeOf(node).ReadLink();

    public IEnumerable<(string Name, long Number, uint Mode)> List(ulong node) =>
        NodeOf(node).List().Select(static it => (it.Name, (long)it.Number, it.Mode));

    public nint Open(ulong node, bool writes)
    {
        if (!writes)
            return 0;
        lock (_written)
        {
            if (!_written.TryGetValue(node, out WrittenFile? file))
                _written[node] = file = new(NodeOf(node), _buffers, timeout);
            file.Openings++;
            return new Opening(file).ToHandle();
        }
    }

    public void Release(ulong node, nint opening)
    {
        if (Opening.Of(opening) is not { File: var file } closed)
            return;
        Opening.Free(opening);
        lock (_written)
            file.Openings--;
        // A mapping may have been written back since the close, or a mode set.
        FileError.Try(() => file.Close(closed));
        long kept;
        lock (_written)
        {
            if (file.Openings > 0 || file.HasFailedRanges || Find(node) != file)
                return;
            _written.Remove(node);
            kept = file.KeptLookups;
        }
        if (kept > 0)
            NodeOf(node).Release(kept);
    }

    public int Read(ulong node, long offset, Span<byte> to) =>
        Find(node)?.Read(offset, to) ?? NodeOf(node).Read(offset, to);

    /// <summary>While the council is absent, the figures stay as they were.</summary>
    public (long TotalBytes, long FreeBytes, long Files, long FilesMax) Measure()
    {
        lock (_measuring)
        {
            if (Environment.TickCount64 - _measuredMs >= MeasureMs)
            {
                FileError.Try(() => _capacity = tree.Measure());
                _measuredMs = Environment.TickCount64;
            }
            return _capacity;
        }
    }

    public FileFacts Create(ulong parent, string name, uint mode, FileStamps owner) =>
        NodeOf(parent).Create(name, mode, owner);

    /// <summary>The name appears only once the contents are stored.</summary>
    public FileFacts CreateFilled(ulong parent, string name, uint mode, FileStamps owner, ReadOnlySpan<byte> contents)
    {
        using var file = new FileNode(NodeOf(parent).Create(null, mode, owner).Handle);
        file.Write(0, contents);
        return Link((ulong)file.Handle, parent, name);
    }

    public FileFacts Link(ulong node, ulong parent, string name)
    {
        NodeOf(node).Link(NodeOf(parent), name);
        return Lookup(parent, name)!.Value;
    }

    public void Unlink(ulong parent, string name) => RemoveName(() => NodeOf(parent).Unlink(name));

    public void Rename(ulong parent, string name, ulong to, string newName, bool replaces) =>
        RemoveName(() => NodeOf(parent).Rename(name, NodeOf(to), newName, replaces));

    /// <summary>
    /// The close of a file that is open for writing stores the change, which saves tar three round trips.
    /// </summary>
    public void Set(ulong node, FileChanges what, FileFacts to)
    {
        Find(node)?.Store();
        lock (_written)
        {
            if (Find(node) is { Openings: > 0 })
            {
                NodeOf(node).Set(what | FileChanges.Lazily, to);
                return;
            }
        }
        NodeOf(node).Set(what, to);
    }

    public void SetLength(ulong node, long length)
    {
        if (length > WrittenFile.BytesMax)
            throw new FileError(Errno.EFBIG);
        if (Find(node) is { } file)
            file.SetLength(length);
        else
            NodeOf(node).SetLength(length);
    }

    /// <summary>The file is open for writing.</summary>
    public void Discard(ulong node, long offset, long length)
    {
        if (offset < WrittenFile.BytesMax)
            Find(node)!.Discard(offset, Math.Min(length, WrittenFile.BytesMax - offset));
    }

    public void Sync(ulong node, Opening? opening, bool withStamps)
    {
        if (Find(node) is { } file)
            file.Sync(opening, withStamps);
        else
            NodeOf(node).Flush(withStamps);
    }

    /// <summary>Sends the gathered writes of all files.</summary>
    public void Store()
    {
        WrittenFile[] files;
        lock (_written)
            files = [.. _written.Values];
        Array.ForEach(files, static file => file.Store());
    }

    private static void RemoveName(Action change)
    {
        try
        {
            change();
        }
        catch (SegmentBusyException)
        {
            throw new FileError(Errno.ENOTEMPTY);
        }
    }

    private FileNode NodeOf(ulong node) => node == IFileSystem.Root ? tree.Root : new((nint)node);

    private WrittenFile? Find(ulong node)
    {
        lock (_written)
            return _written.GetValueOrDefault(node);
    }
}
