using System.Runtime.InteropServices;
using Rum.Sqlite.Files;
using static Rum.Sqlite.Native.Sqlite3;

namespace Rum.Sqlite.Native;

/// <summary>
/// What SQLite calls on an open file. An exception must not get into C: each becomes an error number, and is kept as
/// the files' last failure.
/// </summary>
internal static unsafe class FileMethods
{
    private const int SectorBytes = 4096;

    /// <summary>The table of them, for the life of the process.</summary>
    public static Methods* Table { get; } = Make();

    private static Methods* Make()
    {
        var table = (Methods*)NativeMemory.AllocZeroed((nuint)sizeof(Methods));
        *table = new Methods
        {
            Version = 2,
            Close = &Close,
            Read = &Read,
            Write = &Write,
            Truncate = &Truncate,
            Sync = &SyncFile,
            FileSize = &FileSize,
            Lock = &Lock,
            Unlock = &Unlock,
            CheckReservedLock = &CheckReservedLock,
            FileControl = &FileControl,
            SectorSize = &SectorSize,
            DeviceCharacteristics = &DeviceCharacteristics,
            ShmMap = &ShmMap,
            ShmLock = &ShmLock,
            ShmBarrier = &ShmBarrier,
            ShmUnmap = &ShmUnmap,
        };
        return table;
    }

    /// <summary>Keeps why something failed; what SQLite is told.</summary>
    public static int Failed(OpenFiles files, Exception error, int code)
    {
        files.LastFailure = error;
        return error switch
        {
            OutOfRemoteMemoryException => Full,
            SegmentBusyException => Busy,
            _ => code,
        };
    }

    private static FileHandle HandleOf(OpenFile* file) => (FileHandle)GCHandle.FromIntPtr(file->Handle).Target!;

    [UnmanagedCallersOnly]
    private static int Close(OpenFile* file)
    {
        FileHandle handle = HandleOf(file);
        try
        {
            handle.File.Index.Unmap(handle);
            handle.File.Locks.Unlock(handle, LockLevel.None);
            handle.Files.Close(handle);
            return Ok;
        }
        catch (Exception e)
        {
            return Failed(handle.Files, e, IoErrorClose);
        }
        finally
        {
            GCHandle.FromIntPtr(file->Handle).Free();
            file->Methods = null;
        }
    }

    [UnmanagedCallersOnly]
    private static int Read(OpenFile* file, byte* to, int bytes, long offset)
    {
        FileHandle handle = HandleOf(file);
        try
        {
            var all = new Span<byte>(to, bytes);
            handle.Commits.LastRead = offset;
            int read = handle.File.Read(offset, all);
            if (read == bytes)
                return Ok;
            all[read..].Clear();
            return IoErrorShortRead;
        }
        catch (Exception e)
        {
            return Failed(handle.Files, e, IoErrorRead);
        }
    }

    [UnmanagedCallersOnly]
    private static int Write(OpenFile* file, byte* from, int bytes, long offset)
    {
        FileHandle handle = HandleOf(file);
        try
        {
            handle.Commits.Write(offset, new ReadOnlySpan<byte>(from, bytes));
            return Ok;
        }
        catch (Exception e)
        {
            return Failed(handle.Files, e, IoErrorWrite);
        }
    }

    [UnmanagedCallersOnly]
    private static int Truncate(OpenFile* file, long length)
    {
        FileHandle handle = HandleOf(file);
        try
        {
            handle.File.SetLength(length);
            return Ok;
        }
        catch (Exception e)
        {
            return Failed(handle.Files, e, IoErrorTruncate);
        }
    }

    [UnmanagedCallersOnly]
    private static int SyncFile(OpenFile* file, int flags) => Sync(HandleOf(file));

    private static int Sync(FileHandle handle)
    {
        try
        {
            handle.File.Sync();
            return Ok;
        }
        catch (Exception e)
        {
            return Failed(handle.Files, e, IoErrorFsync);
        }
    }

    [UnmanagedCallersOnly]
    private static int FileSize(OpenFile* file, long* length)
    {
        FileHandle handle = HandleOf(file);
        try
        {
            *length = handle.File.Length;
            return Ok;
        }
        catch (Exception e)
        {
            return Failed(handle.Files, e, IoErrorFstat);
        }
    }

    [UnmanagedCallersOnly]
    private static int Lock(OpenFile* file, int level)
    {
        FileHandle handle = HandleOf(file);
        try
        {
            return handle.File.Locks.TryLock(handle, (LockLevel)level) ? Ok : Busy;
        }
        catch (Exception e)
        {
            return Failed(handle.Files, e, IoError);
        }
    }

    [UnmanagedCallersOnly]
    private static int Unlock(OpenFile* file, int level)
    {
        FileHandle handle = HandleOf(file);
        handle.File.Locks.Unlock(handle, (LockLevel)level);
        return Ok;
    }

    [UnmanagedCallersOnly]
    private static int CheckReservedLock(OpenFile* file, int* reserved)
    {
        *reserved = HandleOf(file).File.Locks.IsReserved ? 1 : 0;
        return Ok;
    }

    [UnmanagedCallersOnly]
    private static int FileControl(OpenFile* file, int operation, void* argument) =>
        operation == ControlSync ? Sync(HandleOf(file)) : NotFound;

    [UnmanagedCallersOnly]
    private static int SectorSize(OpenFile* file) => SectorBytes;

    [UnmanagedCallersOnly]
    private static int DeviceCharacteristics(OpenFile* file) => PowersafeOverwrite;

    [UnmanagedCallersOnly]
    private static int ShmMap(OpenFile* file, int region, int bytes, int extend, nint* memory)
    {
        FileHandle handle = HandleOf(file);
        try
        {
            *memory = handle.File.Index.Map(handle, region, bytes, extend != 0);
            return Ok;
        }
        catch (Exception e)
        {
            return Failed(handle.Files, e, IoErrorNoMemory);
        }
    }

    [UnmanagedCallersOnly]
    private static int ShmLock(OpenFile* file, int first, int count, int flags)
    {
        FileHandle handle = HandleOf(file);
        if ((flags & LockLock) != 0)
            return handle.File.Index.TryLock(handle, first, count, (flags & LockExclusive) != 0) ? Ok : Busy;
        handle.File.Index.Unlock(handle, first, count);
        return Ok;
    }

    [UnmanagedCallersOnly]
    private static void ShmBarrier(OpenFile* file) => Thread.MemoryBarrier();

    [UnmanagedCallersOnly]
    private static int ShmUnmap(OpenFile* file, int delete)
    {
        FileHandle handle = HandleOf(file);
        handle.File.Index.Unmap(handle);
        return Ok;
    }
}
