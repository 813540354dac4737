using System.Runtime.InteropServices;

namespace Rum.FastPath.Linux;

/// <summary>What <c>stat(2)</c> says of a file on x86-64; only the fields that are used.</summary>
[StructLayout(LayoutKind.Explicit, Size = 144)]
internal struct stat_t
{
    [FieldOffset(0)]
    public ulong st_dev;

    [FieldOffset(8)]
    public ulong st_ino;

    [FieldOffset(16)]
    public ulong st_nlink;

    [FieldOffset(24)]
    public uint st_mode;

    [FieldOffset(28)]
    public uint st_uid;

    [FieldOffset(32)]
    public uint st_gid;

    [FieldOffset(48)]
    public long st_size;

    [FieldOffset(56)]
    public long st_blksize;

    [FieldOffset(64)]
    public long st_blocks;

    [FieldOffset(72)]
    public timespec st_atim;

    [FieldOffset(88)]
    public timespec st_mtim;

    [FieldOffset(104)]
    public timespec st_ctim;
}

/// <summary>Calls on paths, under the C names.</summary>
internal static unsafe partial class Files
{
    /// <summary>Looks at the path itself, not through a symbolic link.</summary>
    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int lstat(string path, stat_t* to);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int stat(string path, stat_t* to);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int fstat(int fd, stat_t* to);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int utimensat(int dirfd, string path, timespec* times, int flags);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int open(string path, int flags);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int unlink(string path);
}
