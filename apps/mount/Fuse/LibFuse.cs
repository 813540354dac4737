using System.Runtime.InteropServices;
using Rum.FastPath.Linux;

namespace Rum.Mount;

/// <summary>
/// The low-level API of libfuse 3, under its C names. A reply returns 0, or an errno with its sign turned.
/// </summary>
internal static unsafe partial class LibFuse
{
    private const string Library = "fuse3";

    /// <summary>
    /// Finds the distribution's library, whose name has changed with version 3.17. False: there is none.
    /// </summary>
    public static bool TryLoad()
    {
        if (
            !NativeLibrary.TryLoad("libfuse3.so.3", out nint loaded)
            && !NativeLibrary.TryLoad("libfuse3.so.4", out loaded)
        )
            return false;
        NativeLibrary.SetDllImportResolver(typeof(LibFuse).Assembly, (name, _, _) => name == Library ? loaded : 0);
        return true;
    }

    /// <summary>0 for a failure, whose cause it has printed.</summary>
    [LibraryImport(Library)]
    public static partial nint fuse_session_new(fuse_args* args, void** op, nuint op_size, nint userdata);

    /// <summary>
    /// -1 for a failure, whose cause it has printed. A path in /dev/fd names a device that is mounted.
    /// </summary>
    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int fuse_session_mount(nint se, string mountpoint);

    [LibraryImport(Library)]
    public static partial int fuse_session_fd(nint se);

    /// <summary>Calls the function for one request, whose data stays in the buffer.</summary>
    [LibraryImport(Library)]
    public static partial void fuse_session_process_buf(nint se, fuse_buf* buf);

    /// <summary>It waits for the folder's lock, so no thread that serves requests may call it.</summary>
    [LibraryImport(Library)]
    public static partial int fuse_lowlevel_notify_inval_entry(nint se, ulong parent, byte* name, nuint namelen);

    [LibraryImport(Library)]
    public static partial fuse_ctx* fuse_req_ctx(nint req);

    [LibraryImport(Library)]
    public static partial int fuse_reply_err(nint req, int err);

    [LibraryImport(Library)]
    public static partial void fuse_reply_none(nint req);

    [LibraryImport(Library)]
    public static partial int fuse_reply_entry(nint req, fuse_entry_param* e);

    [LibraryImport(Library)]
    public static partial int fuse_reply_create(nint req, fuse_entry_param* e, fuse_file_info* fi);

    [LibraryImport(Library)]
    public static partial int fuse_reply_attr(nint req, stat_t* attr, double attr_timeout);

    [LibraryImport(Library)]
    public static partial int fuse_reply_open(nint req, fuse_file_info* fi);

    [LibraryImport(Library)]
    public static partial int fuse_reply_write(nint req, nuint count);

    [LibraryImport(Library)]
    public static partial int fuse_reply_buf(nint req, byte* buf, nuint size);

    [LibraryImport(Library)]
    public static partial int fuse_reply_statfs(nint req, statvfs* stbuf);

    [LibraryImport(Library)]
    public static partial int fuse_reply_ioctl(nint req, int result, void* buf, nuint size);

    /// <summary>Returns the bytes that the entry needs, and has written it only if they fit.</summary>
    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    public static partial nuint fuse_add_direntry(
        nint req,
        byte* buf,
        nuint bufsize,
        string name,
        stat_t* stbuf,
        long off
    );
}
