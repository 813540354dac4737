using System.Runtime.InteropServices;

namespace Rum.Sqlite.Native;

/// <summary>
/// What the table of files needs of SQLite's C interface (sqlite.org/c3ref/vfs.html); names and numbers are SQLite's.
/// </summary>
internal static unsafe partial class Sqlite3
{
    public const int Ok = 0,
        Busy = 5,
        NotFound = 12,
        Full = 13,
        CanNotOpen = 14,
        IoError = 10;

    public const int IoErrorRead = IoError | 1 << 8,
        IoErrorShortRead = IoError | 2 << 8,
        IoErrorWrite = IoError | 3 << 8,
        IoErrorFsync = IoError | 4 << 8,
        IoErrorTruncate = IoError | 6 << 8,
        IoErrorFstat = IoError | 7 << 8,
        IoErrorDelete = IoError | 10 << 8,
        IoErrorDeleteNoEntry = IoError | 23 << 8,
        IoErrorNoMemory = IoError | 12 << 8,
        IoErrorClose = IoError | 16 << 8;

    public const int OpenReadOnly = 1,
        OpenReadWrite = 2,
        OpenCreate = 4,
        OpenDeleteOnClose = 8,
        OpenExclusive = 16;

    public const int LockLock = 2,
        LockShared = 4,
        LockExclusive = 8;

    /// <summary>Sent to a database before its journal is removed, also with synchronous=OFF.</summary>
    public const int ControlSync = 21;

    /// <summary>A write of a part of a sector leaves its other bytes alone, also when the power fails.</summary>
    public const int PowersafeOverwrite = 0x1000;

    [LibraryImport("e_sqlite3")]
    public static partial Vfs* sqlite3_vfs_find(byte* name);

    [LibraryImport("e_sqlite3")]
    public static partial int sqlite3_vfs_register(Vfs* vfs, int makeDefault);

    [LibraryImport("e_sqlite3")]
    public static partial int sqlite3_vfs_unregister(Vfs* vfs);

    /// <summary>sqlite3_vfs, version 2.</summary>
    public struct Vfs
    {
        public int Version;
        public int FileBytes;
        public int PathMax;
        public Vfs* Next;
        public byte* Name;
        public nint Data;
        public delegate* unmanaged<Vfs*, byte*, OpenFile*, int, int*, int> Open;
        public delegate* unmanaged<Vfs*, byte*, int, int> Delete;
        public delegate* unmanaged<Vfs*, byte*, int, int*, int> Access;
        public delegate* unmanaged<Vfs*, byte*, int, byte*, int> FullPathname;
        public nint DlOpen,
            DlError,
            DlSym,
            DlClose,
            Randomness,
            Sleep,
            CurrentTime,
            GetLastError,
            CurrentTimeInt64;
    }

    /// <summary>sqlite3_file, and behind it what is ours.</summary>
    public struct OpenFile
    {
        public Methods* Methods;
        public nint Handle;
    }

    /// <summary>sqlite3_io_methods, version 2.</summary>
    public struct Methods
    {
        public int Version;
        public delegate* unmanaged<OpenFile*, int> Close;
        public delegate* unmanaged<OpenFile*, byte*, int, long, int> Read;
        public delegate* unmanaged<OpenFile*, byte*, int, long, int> Write;
        public delegate* unmanaged<OpenFile*, long, int> Truncate;
        public delegate* unmanaged<OpenFile*, int, int> Sync;
        public delegate* unmanaged<OpenFile*, long*, int> FileSize;
        public delegate* unmanaged<OpenFile*, int, int> Lock;
        public delegate* unmanaged<OpenFile*, int, int> Unlock;
        public delegate* unmanaged<OpenFile*, int*, int> CheckReservedLock;
        public delegate* unmanaged<OpenFile*, int, void*, int> FileControl;
        public delegate* unmanaged<OpenFile*, int> SectorSize;
        public delegate* unmanaged<OpenFile*, int> DeviceCharacteristics;
        public delegate* unmanaged<OpenFile*, int, int, int, nint*, int> ShmMap;
        public delegate* unmanaged<OpenFile*, int, int, int, int> ShmLock;
        public delegate* unmanaged<OpenFile*, void> ShmBarrier;
        public delegate* unmanaged<OpenFile*, int, int> ShmUnmap;
    }
}
