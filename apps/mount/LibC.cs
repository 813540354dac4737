using System.Runtime.InteropServices;

namespace Rum.Mount;

/// <summary>The calls of the C library that only mounts need, under their C names.</summary>
internal static unsafe partial class LibC
{
    public const int O_ACCMODE = 3,
        O_WRONLY = 1,
        O_DIRECTORY = 0x10000,
        O_PATH = 0x200000,
        MNT_DETACH = 2,
        PR_SET_NAME = 15,
        PR_SET_IO_FLUSHER = 57,
        LOG_DAEMON_WARNING = (3 << 3) | 4;

    public const long SYS_pidfd_open = 434;

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int umount2(string target, int flags);

    /// <summary>The caller frees the result.</summary>
    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial byte* realpath(string path, byte* resolved);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int ioctl(int fd, nuint request, nint argument);

    [LibraryImport("libc", SetLastError = true)]
    public static partial long syscall(long number, long first, long second);

    [LibraryImport("libc")]
    public static partial int prctl(int option, nint first, nint second, nint third, nint fourth);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int pipe2(int* pipefd, int flags);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    public static partial void syslog(int priority, string format, string text);

    [LibraryImport("libc")]
    public static partial int setsid();

    [LibraryImport("libc")]
    public static partial uint getegid();
}
