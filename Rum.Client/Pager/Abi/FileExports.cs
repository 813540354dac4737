using System.Runtime.InteropServices;
using System.Text;
using Rum.Core;
using Rum.Pager.Common;
using Rum.Pager.Files;
using Rum.Pager.Session;

namespace Rum.Pager.Abi;

/// <summary>
/// Entry points for files on remote memory. Handles are numbers; buffers are never remote memory, Native/files.c sees
/// to that.
/// </summary>
internal static unsafe class FileExports
{
    public static readonly FileHandles<RemoteDirectory> Directories = new("the directories", kind: 0);

    public static readonly FileHandles<FileRecord> OpenFiles = new("the files", kind: 1);

    /// <summary>The session ends, and all handles with it.</summary>
    public static void CloseHandles()
    {
        Directories.Clear();
        OpenFiles.Clear();
    }

    /// <summary>Makes a handle that the file functions accept.</summary>
    public static nint Register(FileRecord file) => OpenFiles.Add(file);

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_dir_open")]
    private static nint DirectoryOpen(byte* name, int write, uint flags, long waitMs)
    {
        try
        {
            if ((flags & ~Arguments.CopiesMask) != 0)
                throw new CallException(
                    RumError.InvalidArgument,
                    $"the flags {flags:x} are unknown; the only valid flag is RUM_COPIES(n)."
                );
            using SessionFiles.Use files = ProcessRuntime.Files.Enter();
            return Directories.Add(
                files.Service.Open(
                    TextOf(name, "directory"),
                    write != 0,
                    Arguments.CopiesOf(flags),
                    TimeSpan.FromMilliseconds(waitMs)
                )
            );
        }
        catch (Exception failure)
        {
            return LastError.SetAndReturnNull(failure);
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_dir_close")]
    private static int DirectoryClose(nint directory) => Try(files => files.Close(Directories.Remove(directory)));

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_dir_delete")]
    private static int DirectoryDelete(byte* name) => Try(files => files.Delete(TextOf(name, "directory")));

    /// <summary>
    /// The files whose names begin as given: 8 bytes length, 8 bytes time of creation, 2 bytes length of the name, the
    /// name; returns the bytes of all.
    /// </summary>
    [UnmanagedCallersOnly(EntryPoint = "rum_managed_dir_list")]
    private static long DirectoryList(nint directory, byte* prefix, byte* to, long bytes)
    {
        try
        {
            string start = Marshal.PtrToStringUTF8((nint)prefix) ?? "";
            RemoteDirectory open = Directories[directory];
            using SessionFiles.Use files = ProcessRuntime.Files.Enter();
            files.Service.Changes.Refresh(open);
            (string Path, FileRecord File)[] all;
            lock (files.Service.Driver.Gate)
                all = [.. open.Table.Tree.List().Where(it => it.Path.StartsWith(start, StringComparison.Ordinal))];
            Array.Sort(all, static (a, b) => string.CompareOrdinal(a.Path, b.Path));
            long used = 0;
            foreach ((string path, FileRecord file) in all)
            {
                int name = Encoding.UTF8.GetByteCount(path);
                if (used + 18 + name <= bytes)
                {
                    *(long*)(to + used) = file.Length;
                    *(long*)(to + used + 8) = file.Created;
                    *(ushort*)(to + used + 16) = (ushort)name;
                    Encoding.UTF8.GetBytes(path, new Span<byte>(to + used + 18, name));
                }
                used += 18 + name;
            }
            return used;
        }
        catch (Exception failure)
        {
            return -LastError.Set(failure);
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_dir_last_token")]
    private static long DirectoryLastToken(nint directory)
    {
        try
        {
            using SessionFiles.Use files = ProcessRuntime.Files.Enter();
            return (long)files.Service.LastToken(Directories[directory]);
        }
        catch (Exception failure)
        {
            return -LastError.Set(failure);
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_file_open")]
    private static nint FileOpen(nint directory, byte* name, int create)
    {
        try
        {
            string text = TextOf(name, "file", mayBePath: true);
            RemoteDirectory open = Directories[directory];
            using SessionFiles.Use files = ProcessRuntime.Files.Enter();
            FileRecord file = files.Service.Names.Open(open, text, create != 0)
                ?? throw new CallException(RumError.NotFound, $"the directory '{open.Name}' has no file '{text}'.");
            return OpenFiles.Add(file);
        }
        catch (Exception failure)
        {
            return LastError.SetAndReturnNull(failure);
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_file_close")]
    private static int FileClose(nint file) => Try(files => files.Changes.Close(OpenFiles.Remove(file)));

    /// <summary>1: there was none.</summary>
    [UnmanagedCallersOnly(EntryPoint = "rum_managed_file_delete")]
    private static int FileDelete(nint directory, byte* name, int* deleted)
    {
        string text = Marshal.PtrToStringUTF8((nint)name) ?? "";
        return Try(files => *deleted = files.Names.Delete(Directories[directory], text) ? 1 : 0);
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_file_length")]
    private static long FileLength(nint file)
    {
        try
        {
            return OpenFiles[file].Length;
        }
        catch (Exception failure)
        {
            return -LastError.Set(failure);
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_file_flush")]
    private static int FileFlush(nint file) => Try(files => files.Changes.Flush(OpenFiles[file]));

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_file_set_length")]
    private static int FileSetLength(nint file, long length) =>
        Try(files => files.Changes.SetLength(OpenFiles[file], CheckRange(length, 0)));

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_file_discard")]
    private static int FileDiscard(nint file, long offset, long length) =>
        Try(files => files.Changes.Discard(OpenFiles[file], CheckRange(offset, length), length));

    /// <summary>
    /// Reads or writes, and waits for it. Returns the bytes, or less than 0: an error's code with the sign turned.
    /// </summary>
    [UnmanagedCallersOnly(EntryPoint = "rum_managed_file_move")]
    private static long FileMove(nint file, long offset, byte* buffer, long length, int write)
    {
        try
        {
            using SessionFiles.Use files = ProcessRuntime.Files.Enter();
            return files
                .Service.Driver.Do(
                    write != 0 ? FileAction.Write : FileAction.Read,
                    FileFor(file, write),
                    CheckRange(offset, length),
                    length,
                    buffer
                )
                .Result;
        }
        catch (Exception failure)
        {
            return -LastError.Set(failure);
        }
    }

    /// <summary>
    /// Begins to read or write. Pending: <paramref name="done"/> is called later, and not before this returns where
    /// <paramref name="later"/> is set; else it has ended with this, and isn't.
    /// </summary>
    [UnmanagedCallersOnly(EntryPoint = "rum_managed_file_start")]
    private static int FileStart(
        nint file,
        long offset,
        byte* buffer,
        long length,
        int write,
        int later,
        int awaited,
        nint done,
        nint state,
        long* bytes
    )
    {
        try
        {
            *bytes = 0;
            using SessionFiles.Use files = ProcessRuntime.Files.Enter();
            if (
                !files.Service.Driver.Start(
                    write != 0 ? FileAction.Write : FileAction.Read,
                    FileFor(file, write),
                    CheckRange(offset, length),
                    length,
                    buffer,
                    done,
                    state,
                    later != 0,
                    out FileEnd end,
                    awaited != 0
                )
            )
                return (int)RumError.Pending;
            *bytes = end.Bytes;
            return (int)end.Keep();
        }
        catch (Exception failure)
        {
            return LastError.Set(failure);
        }
    }

    private static FileRecord FileFor(nint handle, int write)
    {
        FileRecord file = OpenFiles[handle];
        return write == 0 || file.Directory.Writable
            ? file
            : throw new CallException(RumError.ReadOnly, $"the directory '{file.Directory.Name}' is open read-only.");
    }

    private static long CheckRange(long offset, long length) =>
        offset >= 0
        && length >= 0
        && offset <= DirectoryFormat.FileBytesMax
        && length <= DirectoryFormat.FileBytesMax - offset
            ? offset
            : throw new CallException(
                RumError.InvalidArgument,
                $"{length} bytes at offset {offset} exceed the maximum file size of "
                    + $"{DirectoryFormat.FileBytesMax >> 50} PiB."
            );

    private static string TextOf(byte* name, string what, bool mayBePath = false)
    {
        ReadOnlySpan<byte> bytes = MemoryMarshal.CreateReadOnlySpanFromNullTerminated(name);
        if (bytes.Length == 0 || (bytes.Length > FileName.BytesMax && !(mayBePath && bytes.Contains((byte)'/'))))
            throw new CallException(
                RumError.InvalidArgument,
                $"a {what} name must have 1 to {FileName.BytesMax} bytes, not {bytes.Length}."
            );
        if (!System.Text.Unicode.Utf8.IsValid(bytes))
            throw new CallException(
                RumError.InvalidArgument,
                $"a {what} name must be UTF-8; these {bytes.Length} bytes are not."
            );
        return Encoding.UTF8.GetString(bytes);
    }

    public static int Try(Action<FileService> call) =>
        LastError.Try(() =>
        {
            using SessionFiles.Use files = ProcessRuntime.Files.Enter();
            call(files.Service);
        });
}
