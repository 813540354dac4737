using System.Runtime.InteropServices;
using System.Text;
using Rum.Sqlite.Files;
using static Rum.Sqlite.Native.Sqlite3;

namespace Rum.Sqlite.Native;

/// <summary>
/// A table of files that SQLite knows by a name. Time, randomness, sleep and temporary files are those of the system's
/// own.
/// </summary>
internal sealed unsafe class VfsRegistration : IDisposable
{
    private const int PathMax = 255;

    private readonly Vfs* _vfs;
    private GCHandle _files;
    private bool _disposed;

    /// <summary>Registers it.</summary>
    public VfsRegistration(OpenFiles files, string name)
    {
        // It calls sqlite3_initialize, too.
        Vfs* system = sqlite3_vfs_find(null);
        nint text = Marshal.StringToCoTaskMemUTF8(name);
        if (sqlite3_vfs_find((byte*)text) != null)
        {
            Marshal.FreeCoTaskMem(text);
            throw new InvalidOperationException($"A VFS named '{name}' is already registered; choose another name.");
        }
        _files = GCHandle.Alloc(files);
        _vfs = (Vfs*)NativeMemory.AllocZeroed((nuint)sizeof(Vfs));
        *_vfs = *system;
        _vfs->Version = 2;
        _vfs->FileBytes = Math.Max(system->FileBytes, sizeof(OpenFile));
        _vfs->PathMax = PathMax;
        _vfs->Next = null;
        _vfs->Name = (byte*)text;
        _vfs->Data = GCHandle.ToIntPtr(_files);
        _vfs->Open = &Open;
        _vfs->Delete = &Delete;
        _vfs->Access = &Access;
        _vfs->FullPathname = &FullPathname;
        if (sqlite3_vfs_register(_vfs, 0) != Ok)
            throw new InvalidOperationException("Cannot register the VFS: sqlite3_vfs_register failed.");
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_disposed)
            return;
        _disposed = true;
        _ = sqlite3_vfs_unregister(_vfs);
        // A connection that somebody left open still looks here: then the few bytes stay.
        if (((OpenFiles)_files.Target!).Any)
            return;
        Marshal.FreeCoTaskMem((nint)_vfs->Name);
        NativeMemory.Free(_vfs);
        _files.Free();
    }

    private static OpenFiles FilesOf(Vfs* vfs) => (OpenFiles)GCHandle.FromIntPtr(vfs->Data).Target!;

    private static string Text(byte* name) =>
        Encoding.UTF8.GetString(MemoryMarshal.CreateReadOnlySpanFromNullTerminated(name));

    [UnmanagedCallersOnly]
    private static int Open(Vfs* vfs, byte* name, OpenFile* file, int flags, int* opened)
    {
        if (name == null)
        {
            Vfs* system = sqlite3_vfs_find(null);
            return system->Open(system, name, file, flags, opened);
        }
        // SQLite closes what has methods, also when opening failed.
        file->Methods = null;
        OpenFiles files = FilesOf(vfs);
        try
        {
            FileHandle? handle = files.Open(
                Text(name),
                (flags & OpenCreate) != 0,
                (flags & OpenExclusive) != 0,
                (flags & OpenDeleteOnClose) != 0
            );
            if (handle is null)
                return CanNotOpen;
            file->Handle = GCHandle.ToIntPtr(GCHandle.Alloc(handle));
            file->Methods = FileMethods.Table;
            if (opened != null)
                *opened = flags;
            return Ok;
        }
        catch (Exception e)
        {
            return FileMethods.Failed(files, e, CanNotOpen);
        }
    }

    [UnmanagedCallersOnly]
    private static int Delete(Vfs* vfs, byte* name, int safely)
    {
        OpenFiles files = FilesOf(vfs);
        try
        {
            return files.Delete(Text(name)) ? Ok : IoErrorDeleteNoEntry;
        }
        catch (Exception e)
        {
            return FileMethods.Failed(files, e, IoErrorDelete);
        }
    }

    [UnmanagedCallersOnly]
    private static int Access(Vfs* vfs, byte* name, int flags, int* answer)
    {
        OpenFiles files = FilesOf(vfs);
        try
        {
            *answer = files.Exists(Text(name)) ? 1 : 0;
            return Ok;
        }
        catch (Exception e)
        {
            return FileMethods.Failed(files, e, IoError);
        }
    }

    // Names are as they are said: there are no folders.
    [UnmanagedCallersOnly]
    private static int FullPathname(Vfs* vfs, byte* name, int bytes, byte* full)
    {
        ReadOnlySpan<byte> text = MemoryMarshal.CreateReadOnlySpanFromNullTerminated(name);
        if (text.Length >= bytes)
            return CanNotOpen;
        text.CopyTo(new Span<byte>(full, bytes));
        full[text.Length] = 0;
        return Ok;
    }
}
