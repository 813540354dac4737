using System.Runtime.InteropServices;
using Rum.Sqlite.Files;

namespace Rum.Sqlite.Native;

/// <summary>
/// Gives managed files to the VFS (Vfs/vfs.h). An exception must not reach C, so each becomes one of SQLite's result
/// codes and is kept as the last failure. Any thread.
/// </summary>
internal sealed unsafe class Storage(IStoredFiles files)
{
    private const int OpenCreate = 4;

    private readonly IStoredFiles _files = files;

    internal enum Code
    {
        Ok = 0,
        Busy = 5,
        IoError = 10,
        Full = 13,
        CannotOpen = 14,
        Read = IoError | 1 << 8,
        Write = IoError | 3 << 8,
        Sync = IoError | 4 << 8,
        Truncate = IoError | 6 << 8,
        Stat = IoError | 7 << 8,
        Delete = IoError | 10 << 8,
        Close = IoError | 16 << 8,
        DeleteMissing = IoError | 23 << 8,
    }

    public Exception? LastFailure { get; private set; }

    [UnmanagedCallersOnly]
    private static Code Open(nint host, nint name, int flags, nint* opened) =>
        ByName(host, name, Code.CannotOpen, (storage, text) =>
        {
            if (storage._files.Open(text, (flags & OpenCreate) != 0) is not { } file)
                return Code.CannotOpen;
            *opened = GCHandle.ToIntPtr(GCHandle.Alloc(new OpenFile(storage, file)));
            return Code.Ok;
        });

    [UnmanagedCallersOnly]
    private static Code Remove(nint host, nint name) =>
        ByName(host, name, Code.Delete, static (it, text) => it._files.Delete(text) ? Code.Ok : Code.DeleteMissing);

    [UnmanagedCallersOnly]
    private static Code Exists(nint host, nint name, int* found) => ByName(host, name, Code.IoError, (storage, text) =>
        {
            *found = storage._files.Exists(text) ? 1 : 0;
            return Code.Ok;
        });

    [UnmanagedCallersOnly]
    private static Code Close(nint handle)
    {
        Code code = OnFile(handle, Code.Close, 0, static (file, _) => file.Dispose());
        GCHandle.FromIntPtr(handle).Free();
        return code;
    }

    [UnmanagedCallersOnly]
    private static Code BeginReading(nint handle) =>
        OnFile(handle, Code.IoError, 0, static (file, _) => file.BeginReading());

    [UnmanagedCallersOnly]
    private static Code Read(nint handle, long offset, nint to, nint bytes) =>
        OnFile(handle, Code.Read, (offset, to, bytes), static (file, call) =>
            *(int*)call.bytes = file.Read(call.offset, new Span<byte>((byte*)call.to, *(int*)call.bytes))
        );

    [UnmanagedCallersOnly]
    private static Code Write(nint handle, nint pieces, int count, nint buffer) =>
        OnFile(handle, Code.Write, (pieces, count, buffer), static (file, call) =>
        {
            var all = new ReadOnlySpan<WrittenPiece>((WrittenPiece*)call.pieces, call.count);
            file.Write(all, new ReadOnlySpan<byte>((byte*)call.buffer, all[^1].Start + all[^1].Bytes));
        });

    [UnmanagedCallersOnly]
    private static Code Length(nint handle, nint length) =>
        OnFile(handle, Code.Stat, length, static (file, to) => *(long*)to = file.Length);

    [UnmanagedCallersOnly]
    private static Code Flush(nint handle) => OnFile(handle, Code.Sync, 0, static (file, _) => file.Flush());

    [UnmanagedCallersOnly]
    private static Code SetLength(nint handle, long length) =>
        OnFile(handle, Code.Truncate, length, static (file, length) => file.SetLength(length));

    [UnmanagedCallersOnly]
    private static void Refuse(nint host, nint reason) =>
        ByName(host, reason, Code.CannotOpen, static (it, text) => it.Fail(new IOException(text), Code.CannotOpen));

    private static Code ByName(nint host, nint name, Code failure, Func<Storage, string, Code> operation)
    {
        var storage = (Storage)GCHandle.FromIntPtr(host).Target!;
        try
        {
            return operation(storage, Marshal.PtrToStringUTF8(name)!);
        }
        catch (Exception e)
        {
            return storage.Fail(e, failure);
        }
    }

    private static Code OnFile<T>(nint handle, Code failure, T arguments, Action<IStoredFile, T> operation)
    {
        (Storage storage, IStoredFile file) = (OpenFile)GCHandle.FromIntPtr(handle).Target!;
        try
        {
            operation(file, arguments);
            return Code.Ok;
        }
        catch (Exception e)
        {
            return storage.Fail(e, failure);
        }
    }

    private Code Fail(Exception error, Code otherwise) =>
        (LastFailure = error) switch
        {
            OutOfRemoteMemoryException => Code.Full,
            SegmentBusyException => Code.Busy,
            _ => otherwise,
        };

    /// <summary><c>struct storage</c>.</summary>
    internal readonly struct Functions()
    {
        public readonly delegate* unmanaged<nint, nint, int, nint*, Code> Open = &Storage.Open;
        public readonly delegate* unmanaged<nint, nint, Code> Remove = &Storage.Remove;
        public readonly delegate* unmanaged<nint, nint, int*, Code> Exists = &Storage.Exists;
        public readonly delegate* unmanaged<nint, Code> Close = &Storage.Close;
        public readonly delegate* unmanaged<nint, Code> BeginReading = &Storage.BeginReading;
        public readonly delegate* unmanaged<nint, long, nint, nint, Code> Read = &Storage.Read;
        public readonly delegate* unmanaged<nint, nint, int, nint, Code> Write = &Storage.Write;
        public readonly delegate* unmanaged<nint, nint, Code> Length = &Storage.Length;
        public readonly delegate* unmanaged<nint, Code> Flush = &Storage.Flush;
        public readonly delegate* unmanaged<nint, long, Code> SetLength = &Storage.SetLength;
        public readonly delegate* unmanaged<nint, nint, void> Refuse = &Storage.Refuse;
    }

    private sealed record OpenFile(Storage Storage, IStoredFile File);
}
