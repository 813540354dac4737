using System.Buffers;
using System.Runtime.InteropServices;
using Rum.Core;
using Rum.FastPath.Linux;
using static Rum.Mount.Replies;

namespace Rum.Mount;

/// <summary>The requests that change nothing. The kernel keeps locks by itself, since no function takes them.</summary>
internal static unsafe class ReadRequests
{
    private static IFileSystem s_files = null!;

    public static void Register(IFileSystem files, void** table)
    {
        s_files = files;
        table[(int)FuseOperation.Init] = (delegate* unmanaged<nint, fuse_conn_info*, void>)&Init;
        table[(int)FuseOperation.Lookup] = (delegate* unmanaged<nint, ulong, byte*, void>)&Lookup;
        table[(int)FuseOperation.Forget] = (delegate* unmanaged<nint, ulong, long, void>)&Forget;
        table[(int)FuseOperation.GetAttr] = (delegate* unmanaged<nint, ulong, fuse_file_info*, void>)&GetAttr;
        table[(int)FuseOperation.ReadLink] = (delegate* unmanaged<nint, ulong, void>)&ReadLink;
        table[(int)FuseOperation.Open] = (delegate* unmanaged<nint, ulong, fuse_file_info*, void>)&Open;
        table[(int)FuseOperation.Read] = (delegate* unmanaged<nint, ulong, nuint, long, fuse_file_info*, void>)&Read;
        table[(int)FuseOperation.Release] = (delegate* unmanaged<nint, ulong, fuse_file_info*, void>)&Release;
        table[(int)FuseOperation.OpenDir] = (delegate* unmanaged<nint, ulong, fuse_file_info*, void>)&OpenDir;
        table[(int)FuseOperation.ReadDir] = (delegate* unmanaged<nint, ulong, nuint, long, fuse_file_info*, void>)
            &ReadDir;
        table[(int)FuseOperation.ReleaseDir] = (delegate* unmanaged<nint, ulong, fuse_file_info*, void>)&ReleaseDir;
        table[(int)FuseOperation.StatFs] = (delegate* unmanaged<nint, ulong, void>)&StatFs;
        table[(int)FuseOperation.Ioctl] = (delegate* unmanaged<nint, ulong, uint, void>)&Ioctl;
    }

    /// <summary>Only this server changes a file, so the kernel's cache of it stays valid.</summary>
    public static void BeginOpening(ulong node, fuse_file_info* file)
    {
        file->fh = s_files.Open(node, writes: (file->flags & LibC.O_ACCMODE) != 0);
        file->bits |= fuse_file_info.KEEP_CACHE;
    }

    public static void EndOpening(ulong node, nint opening) => FileError.Try(() => s_files.Release(node, opening));

    // There is no write-back cache, with which write(2) could not report full silos.
    [UnmanagedCallersOnly]
    private static void Init(nint unused, fuse_conn_info* connection)
    {
        connection->want =
            connection->capable
            & (
                fuse_conn_info.ASYNC_READ
                | fuse_conn_info.ASYNC_DIO
                | fuse_conn_info.PARALLEL_DIROPS
                | fuse_conn_info.IOCTL_DIR
            );
        connection->max_write = (uint)FuseSession.Limits.RequestBytes;
        connection->max_background = connection->congestion_threshold = (uint)FuseSession.Limits.Background;
    }

    [UnmanagedCallersOnly]
    private static void Lookup(nint request, ulong parent, byte* name) => Answer(request, () =>
        {
            FileFacts? found = s_files.Lookup(parent, NameOf(name));
            if (found is null && MemoryMarshal.CreateReadOnlySpanFromNullTerminated(name).Length > NameBytesMax)
                throw new FileError(Errno.ENAMETOOLONG);
            Enter(request, s_files, parent, found.GetValueOrDefault());
        });

    [UnmanagedCallersOnly]
    private static void Forget(nint request, ulong node, long lookups)
    {
        Replies.Forget(s_files, node, lookups);
        LibFuse.fuse_reply_none(request);
    }

    [UnmanagedCallersOnly]
    private static void GetAttr(nint request, ulong node, fuse_file_info* file) =>
        Answer(request, () => Describe(request, s_files, node));

    // The reply has no final 0, and so is that of a read.
    [UnmanagedCallersOnly]
    private static void ReadLink(nint request, ulong node) =>
        Answer(request, () => Send(request, s_files.ReadLink(node)));

    [UnmanagedCallersOnly]
    private static void Open(nint request, ulong node, fuse_file_info* file) => Answer(request, () =>
        {
            BeginOpening(node, file);
            if (LibFuse.fuse_reply_open(request, file) != 0)
                EndOpening(node, file->fh);
        });

    [UnmanagedCallersOnly]
    private static void Read(nint request, ulong node, nuint size, long offset, fuse_file_info* file)
    {
        try
        {
            Span<byte> to = FuseSession.ReplyBuffer[..(int)size];
            Send(request, to[..s_files.Read(node, offset, to)]);
        }
        catch (Exception failure)
        {
            Fail(request, failure);
        }
    }

    [UnmanagedCallersOnly]
    private static void Release(nint request, ulong node, fuse_file_info* file) =>
        Confirm(request, () => s_files.Release(node, file->fh));

    [UnmanagedCallersOnly]
    private static void OpenDir(nint request, ulong node, fuse_file_info* file) => Answer(request, () =>
        {
            s_files.Open(node, writes: false);
            file->fh = GCHandle<ArrayBufferWriter<byte>>.ToIntPtr(new(new()));
            if (LibFuse.fuse_reply_open(request, file) != 0)
                FileError.Try(() => EndListing(node, file));
        });

    // An opening lists the folder as it was at its first read, so that changes cannot make it skip or repeat names.
    [UnmanagedCallersOnly]
    private static void ReadDir(nint request, ulong node, nuint size, long offset, fuse_file_info* file) =>
        Answer(request, () =>
        {
            ArrayBufferWriter<byte> listing = GCHandle<ArrayBufferWriter<byte>>.FromIntPtr(file->fh).Target;
            if (offset == 0 || listing.WrittenCount == 0)
                List(request, node, listing);
            // The kernel ignores an entry that is cut off at the end.
            ReadOnlySpan<byte> rest = listing.WrittenSpan[(int)Math.Min(offset, listing.WrittenCount)..];
            Send(request, rest[..Math.Min((int)size, rest.Length)]);
        });

    [UnmanagedCallersOnly]
    private static void ReleaseDir(nint request, ulong node, fuse_file_info* file) =>
        Confirm(request, () => EndListing(node, file));

    [UnmanagedCallersOnly]
    private static void StatFs(nint request, ulong node) => Answer(request, () =>
        {
            (long total, long free, long files, long filesMax) = s_files.Measure();
            var figures = new statvfs
            {
                f_bsize = Layout.PageSize,
                f_frsize = Layout.PageSize,
                f_blocks = total >> Layout.PageShift,
                f_bfree = free >> Layout.PageShift,
                f_bavail = free >> Layout.PageShift,
                f_files = filesMax,
                f_ffree = filesMax - files,
                f_namemax = NameBytesMax,
            };
            LibFuse.fuse_reply_statfs(request, &figures);
        });

    [UnmanagedCallersOnly]
    private static void Ioctl(nint request, ulong node, uint command) =>
        _ =
            command == MountPoint.ServerIoctl
                ? LibFuse.fuse_reply_ioctl(request, Environment.ProcessId, null, 0)
                : LibFuse.fuse_reply_err(request, Errno.ENOTTY);

    private static void List(nint request, ulong node, ArrayBufferWriter<byte> listing)
    {
        listing.ResetWrittenCount();
        foreach ((string name, long number, uint mode) in s_files.List(node))
        {
            var attributes = new stat_t { st_ino = (ulong)number, st_mode = mode };
            int bytes = (int)LibFuse.fuse_add_direntry(request, null, 0, name, null, 0);
            fixed (byte* to = listing.GetSpan(bytes))
                LibFuse.fuse_add_direntry(request, to, (nuint)bytes, name, &attributes, listing.WrittenCount + bytes);
            listing.Advance(bytes);
        }
    }

    private static void EndListing(ulong node, fuse_file_info* file)
    {
        GCHandle<ArrayBufferWriter<byte>>.FromIntPtr(file->fh).Dispose();
        s_files.Release(node, 0);
    }
}
