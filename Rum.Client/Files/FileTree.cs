using Rum.Core;
using Rum.Native;
using static Rum.RumErrors;

namespace Rum;

/// <summary>
/// A directory, a draft or a published version, as folders and files. The root of a version may be one file. It needs a
/// session, which may be a <see cref="FileSession"/>. All calls block, and throw <see cref="RumException"/>.
/// </summary>
internal sealed unsafe class FileTree : IDisposable
{
    private readonly nint _handle;

    private FileTree(nint handle, ulong version = 0)
    {
        (_handle, Version) = (handle, version);
        Root = new(HoldRoot().Handle);
    }

    public FileNode Root { get; }

    /// <summary>The number of a version, or that which a draft will have.</summary>
    public ulong Version { get; }

    /// <summary>Opens a directory. For writing, it is created if there is none.</summary>
    public static FileTree Open(string name, RumAccess access, int copies = 0, TimeSpan wait = default)
    {
        nint handle = LibRum.rum_dir_open(
            name,
            access == RumAccess.Write ? 1 : 0,
            (uint)copies << 8,
            wait.TotalSeconds
        );
        ThrowOnFailure(Calls.Handle(handle));
        return new(handle);
    }

    public static bool Exists(string directory)
    {
        try
        {
            Open(directory, RumAccess.Read).Dispose();
            return true;
        }
        catch (Exception none) when (none is SegmentNotFoundException or ArgumentException)
        {
            return false;
        }
    }

    /// <summary>Creates a directory that is in no snapshot, and is freed with the session.</summary>
    public static FileTree CreateAnonymous()
    {
        ThrowOnFailure(LibRum.rum_client_tree_anonymous(out nint handle));
        return new(handle);
    }

    /// <summary>Opens the current version of a name; null if its segment is not published.</summary>
    public static FileTree? OpenVersion(string name)
    {
        ThrowOnFailure(LibRum.rum_client_tree_version(name, out nint handle, out ulong version));
        return handle == 0 ? null : new(handle, version);
    }

    /// <summary>
    /// Begins the next version of a name: a tree, or one file of so many bytes if they are not 0. It begins as a
    /// copy-on-write clone of the current version if that is of the same kind.
    /// </summary>
    public static FileTree BeginDraft(string name, long bytes, int copies)
    {
        ThrowOnFailure(LibRum.rum_client_tree_draft(name, bytes, copies, out nint handle, out ulong version));
        return new(handle, version);
    }

    /// <summary>Holds the root once more.</summary>
    public FileFacts HoldRoot()
    {
        FileFacts root;
        ThrowOnFailure(LibRum.rum_client_node_root(_handle, &root));
        return root;
    }

    public void Publish() => ThrowOnFailure(LibRum.rum_client_tree_publish(_handle));

    /// <summary>What it can hold, by the silos' memory and the quota.</summary>
    public (long TotalBytes, long FreeBytes, long Files, long FilesMax) Measure()
    {
        ThrowOnFailure(
            LibRum.rum_client_tree_capacity(_handle, out long total, out long free, out long files, out long most)
        );
        return (total, free, files, most);
    }

    /// <inheritdoc cref="RumDirectory.LastToken()"/>
    public long LastToken() => RumDirectory.LastToken(_handle);

    /// <summary>Stores what is left to store. A draft that was not published is freed.</summary>
    public void Dispose()
    {
        int closed = LibRum.rum_dir_close(_handle);
        Exception? failure = closed == 0 ? null : LastFailure(closed);
        _ = LibRum.rum_client_node_release(Root.Handle, 1);
        if (failure is not null)
            throw failure;
    }
}
