using System.Runtime.InteropServices;

namespace Rum.Sqlite.Native;

/// <summary>The VFS of Vfs/vfs.h, registered under a name in the SQLite of Microsoft.Data.Sqlite.</summary>
internal sealed unsafe partial class VfsRegistration : IDisposable
{
    private const string Sqlite = "e_sqlite3",
        Library = "librum_vfs";

    private GCHandle _host;
    private nint _vfs;

    public VfsRegistration(Storage storage, string name)
    {
        if (sqlite3_vfs_find(name) != 0)
            throw new InvalidOperationException($"A VFS named '{name}' is already registered; choose another name.");
        _host = GCHandle.Alloc(storage);
        var functions = new Storage.Functions();
        _vfs = rum_vfs_create(sqlite3_vfs_find(null), name, &functions, GCHandle.ToIntPtr(_host));
        if (_vfs == 0 || sqlite3_vfs_register(_vfs, makeDefault: 0) != 0)
            throw new InvalidOperationException("Cannot register the VFS: sqlite3_vfs_register failed.");
    }

    public void Dispose()
    {
        nint vfs = Interlocked.Exchange(ref _vfs, 0);
        if (vfs == 0)
            return;
        _ = sqlite3_vfs_unregister(vfs);
        // A connection that was left open still needs both.
        if (rum_vfs_try_free(vfs) != 0)
            _host.Free();
    }

    [LibraryImport(Sqlite, StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint sqlite3_vfs_find(string? name);

    [LibraryImport(Sqlite)]
    private static partial int sqlite3_vfs_register(nint vfs, int makeDefault);

    [LibraryImport(Sqlite)]
    private static partial int sqlite3_vfs_unregister(nint vfs);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint rum_vfs_create(nint local, string name, Storage.Functions* storage, nint host);

    [LibraryImport(Library)]
    private static partial int rum_vfs_try_free(nint vfs);
}
