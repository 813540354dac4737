using System.Runtime.InteropServices;
using Rum.FastPath.Linux;

namespace Rum.Mount;

// The structures of libfuse 3 on x86-64, with only the fields that are used. Their offsets are the same in all
// versions.

[StructLayout(LayoutKind.Sequential)]
internal unsafe struct fuse_args
{
    public int argc;
    public nint* argv;
    public int allocated;
}

[StructLayout(LayoutKind.Explicit, Size = 64)]
internal unsafe struct fuse_buf
{
    [FieldOffset(0)]
    public nuint size;

    [FieldOffset(16)]
    public byte* mem;
}

/// <summary>Only libfuse creates one.</summary>
[StructLayout(LayoutKind.Explicit)]
internal struct fuse_conn_info
{
    public const uint ASYNC_READ = 1 << 0,
        IOCTL_DIR = 1 << 11,
        ASYNC_DIO = 1 << 15,
        PARALLEL_DIROPS = 1 << 18;

    [FieldOffset(8)]
    public uint max_write;

    [FieldOffset(20)]
    public uint capable;

    [FieldOffset(24)]
    public uint want;

    [FieldOffset(28)]
    public uint max_background;

    [FieldOffset(32)]
    public uint congestion_threshold;
}

/// <summary>Only libfuse creates one.</summary>
[StructLayout(LayoutKind.Explicit)]
internal struct fuse_file_info
{
    public const uint WRITEPAGE = 1 << 0,
        KEEP_CACHE = 1 << 2;

    [FieldOffset(0)]
    public int flags;

    [FieldOffset(4)]
    public uint bits;

    [FieldOffset(16)]
    public nint fh;
}

[StructLayout(LayoutKind.Sequential)]
internal struct fuse_ctx
{
    public uint uid,
        gid;
}

[StructLayout(LayoutKind.Sequential)]
internal struct fuse_entry_param
{
    public ulong ino,
        generation;
    public stat_t attr;
    public double attr_timeout,
        entry_timeout;
}

[StructLayout(LayoutKind.Sequential, Size = 112)]
internal struct statvfs
{
    public long f_bsize,
        f_frsize,
        f_blocks,
        f_bfree,
        f_bavail,
        f_files,
        f_ffree,
        f_favail,
        f_fsid,
        f_flag,
        f_namemax;
}

/// <summary>The positions of the functions in <c>struct fuse_lowlevel_ops</c>.</summary>
internal enum FuseOperation
{
    Init = 0,
    Lookup = 2,
    Forget,
    GetAttr,
    SetAttr,
    ReadLink,
    MkNod,
    MkDir,
    Unlink,
    RmDir,
    SymLink,
    Rename,
    Link,
    Open,
    Read,
    Write,
    Flush,
    Release,
    FSync,
    OpenDir,
    ReadDir,
    ReleaseDir,
    FSyncDir,
    StatFs,
    Create = 30,
    Ioctl = 34,
    FAllocate = 40,
    Count,
}
