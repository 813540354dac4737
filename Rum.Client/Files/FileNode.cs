using System.Runtime.InteropServices;
using System.Text;
using Rum.Core;
using Rum.Native;
using static Rum.RumErrors;

namespace Rum;

/// <summary>
/// A file or folder of a <see cref="FileTree"/>. Each call that finds or creates one holds it once, and it lives while
/// it is held, even without a name. All calls block, and throw <see cref="RumException"/>. Any thread.
/// </summary>
internal readonly unsafe record struct FileNode(nint Handle) : IDisposable
{
    public FileFacts Describe()
    {
        FileFacts facts;
        ThrowOnFailure(LibRum.rum_client_node_describe(Handle, &facts));
        return facts;
    }

    /// <summary>Holds an entry of this folder; null if there is none.</summary>
    public FileFacts? Lookup(string name)
    {
        FileFacts facts;
        ThrowOnFailure(LibRum.rum_client_node_lookup(Handle, name, &facts));
        return facts.Handle == 0 ? null : facts;
    }

    /// <summary>The entries of this folder, beginning with . and .. .</summary>
    public List<(string Name, uint Number, uint Mode)> List()
    {
        byte* list;
        ThrowOnFailure(LibRum.rum_client_node_list(Handle, &list, out int bytes));
        List<(string, uint, uint)> entries = [];
        for (byte* at = list; at < list + bytes; )
        {
            ReadOnlySpan<byte> name = MemoryMarshal.CreateReadOnlySpanFromNullTerminated(at + sizeof(long));
            entries.Add((Encoding.UTF8.GetString(name), ((uint*)at)[0], ((uint*)at)[1]));
            at += sizeof(long) + name.Length + 1;
        }
        NativeMemory.Free(list);
        return entries;
    }

    /// <summary>Creates an entry in this folder. One without a name can be filled first, and then be linked.</summary>
    public FileFacts Create(string? name, uint mode, FileStamps owner = default)
    {
        var facts = new FileFacts { Mode = mode, Stamps = owner };
        ThrowOnFailure(LibRum.rum_client_node_create(Handle, name, &facts));
        return facts;
    }

    /// <summary>Gives this file one more name. Only its first may replace another file.</summary>
    public void Link(FileNode folder, string name, bool replaces = false) =>
        ThrowOnFailure(LibRum.rum_client_node_link(Handle, folder.Handle, name, replaces ? 1 : 0));

    /// <exception cref="SegmentBusyException">The name is that of a folder which is not empty.</exception>
    public void Unlink(string name) => ThrowOnFailure(LibRum.rum_client_node_unlink(Handle, name));

    /// <exception cref="SegmentBusyException">The new name is that of a folder which is not empty.</exception>
    public void Rename(string name, FileNode to, string newName, bool replaces) =>
        ThrowOnFailure(LibRum.rum_client_node_rename(Handle, name, to.Handle, newName, replaces ? 1 : 0));

    public void Set(FileChanges what, FileFacts to) => ThrowOnFailure(LibRum.rum_client_node_set(Handle, what, &to));

    /// <summary>Returns fewer bytes only at the file's end.</summary>
    public int Read(long offset, Span<byte> to)
    {
        fixed (byte* bytes = to)
            return Moved(LibRum.rum_file_read(Handle, offset, bytes, (nuint)to.Length));
    }

    public void Write(long offset, ReadOnlySpan<byte> from)
    {
        fixed (byte* bytes = from)
            Moved(LibRum.rum_file_write(Handle, offset, bytes, (nuint)from.Length));
    }

    /// <summary>The target of a symbolic link.</summary>
    public byte[] ReadLink()
    {
        Span<byte> target = stackalloc byte[Layout.PageSize];
        return [.. target[..Read(0, target)]];
    }

    public void SetLength(long length) => ThrowOnFailure(LibRum.rum_file_set_length(Handle, (ulong)length));

    public void Discard(long offset, long length) =>
        ThrowOnFailure(LibRum.rum_file_discard(Handle, (ulong)offset, (ulong)length));

    /// <summary>Stores its length, and its times if asked.</summary>
    public void Flush(bool withStamps) => ThrowOnFailure(LibRum.rum_client_node_flush(Handle, withStamps ? 1 : 0));

    /// <summary>The same when no write will follow soon. It frees what a failed write has left.</summary>
    public void Tidy() => ThrowOnFailure(LibRum.rum_client_node_tidy(Handle));

    public void Release(long count) => ThrowOnFailure(LibRum.rum_client_node_release(Handle, count));

    public void Dispose() => Release(1);

    private static int Moved(long bytes) => bytes >= 0 ? (int)bytes : throw LastFailure((int)-bytes);
}
