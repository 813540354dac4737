using System.Runtime.InteropServices;
using System.Text;
using Rum.Core;
using Rum.FastPath.Linux;

namespace Rum.Mount;

/// <summary>How much of the machine a mount takes.</summary>
/// <param name="Background">Read-aheads and write-backs at a time. Further threads serve what programs wait
/// for.</param>
/// <param name="RequestBytes">The largest read or write.</param>
/// <param name="Preallocates">Whether the buffers take their memory at the start.</param>
internal sealed record FuseLimits(int Threads, int Background, int RequestBytes, bool Preallocates);

/// <summary>The process's one connection to the kernel, and the threads that serve it until it is unmounted.</summary>
internal sealed unsafe class FuseSession
{
    // What precedes the data of a write, which is then at the start of a page.
    private const int WriteHeaderBytes = 80;
    private const int StackBytes = 512 << 10;

    [ThreadStatic]
    private static byte* t_data;

    private readonly nint _session;
    private readonly ManualResetEventSlim _ended = new();

    private FuseSession(nint session) => _session = session;

    public static FuseLimits Limits { get; private set; } = null!;

    /// <summary>Space for the reply to a read, which overwrites the request.</summary>
    public static Span<byte> ReplyBuffer => new(t_data, Limits.RequestBytes);

    public WaitHandle Ended => _ended.WaitHandle;

    /// <summary>Throws unless this process can use FUSE.</summary>
    public static void Require(bool opensDevice)
    {
        if (!LibFuse.TryLoad())
            throw new IOException("libfuse 3 is not installed; install the package fuse3");
        if (!opensDevice)
            return;
        int device = Files.open("/dev/fuse", Descriptors.O_RDWR | Descriptors.O_CLOEXEC);
        if (device < 0)
            throw new IOException(
                $"cannot open /dev/fuse: {Marshal.GetLastPInvokeErrorMessage()}. Load the module fuse and give "
                    + "the device "
                    + "mode 666. A container needs the device and CAP_SYS_ADMIN"
            );
        Descriptors.close(device);
    }

    /// <param name="source">What <c>mount</c> and <c>df</c> show.</param>
    public static FuseSession Mount(IFileSystem files, string source, string path, FuseLimits limits)
    {
        Limits = limits;
        void** operations = stackalloc void*[(int)FuseOperation.Count];
        NativeMemory.Clear(operations, (nuint)((int)FuseOperation.Count * sizeof(void*)));
        ReadRequests.Register(files, operations);
        if (files is WritableTree tree)
            WriteRequests.Register(tree, operations);
        string options =
            $"-o{(files is WritableTree ? "rw" : "ro")},default_permissions,noatime,subtype={MountPoint.Subtype},"
            + $"fsname={source.Replace(@"\", @"\\").Replace(",", @"\,")}";
        nint* words = stackalloc nint[]
        {
            Marshal.StringToCoTaskMemUTF8("rum"),
            Marshal.StringToCoTaskMemUTF8(options),
            0,
        };
        var arguments = new fuse_args { argc = 2, argv = words };
        nint handle = LibFuse.fuse_session_new(
            &arguments,
            operations,
            (nuint)((int)FuseOperation.Count * sizeof(void*)),
            0
        );
        if (handle == 0 || LibFuse.fuse_session_mount(handle, path) != 0)
            throw new IOException(
                $"cannot mount {path}. An ordinary user needs fusermount3, of the package fuse3, and must own "
                    + "that directory"
            );
        var session = new FuseSession(handle);
        for (int i = 0; i < limits.Threads; i++)
            new Thread(session.Serve, StackBytes) { IsBackground = true, Name = "rum-mount" }.Start();
        return session;
    }

    /// <summary>Makes the kernel drop a name, and forget all below it that is not in use.</summary>
    public void Invalidate(ulong parent, string name)
    {
        byte[] text = Encoding.UTF8.GetBytes(name + '\0');
        fixed (byte* bytes = text)
            _ = LibFuse.fuse_lowlevel_notify_inval_entry(_session, parent, bytes, (nuint)text.Length - 1);
    }

    private void Serve()
    {
        int device = LibFuse.fuse_session_fd(_session);
        nuint bytes = (nuint)(Limits.RequestBytes + Layout.PageSize);
        t_data = (byte*)NativeMemory.AlignedAlloc(Layout.PageSize + bytes, Layout.PageSize) + Layout.PageSize;
        if (Limits.Preallocates)
            NativeMemory.Clear(t_data, bytes);
        var request = new fuse_buf { mem = t_data - WriteHeaderBytes };
        while (true)
        {
            nint read = Descriptors.read(device, request.mem, bytes);
            // ENOENT: the request was interrupted before it was read.
            if (read < 0 && Marshal.GetLastPInvokeError() is Errno.EINTR or Errno.EAGAIN or Errno.ENOENT)
                continue;
            if (read <= 0)
                break;
            request.size = (nuint)read;
            LibFuse.fuse_session_process_buf(_session, &request);
        }
        _ended.Set();
    }
}
