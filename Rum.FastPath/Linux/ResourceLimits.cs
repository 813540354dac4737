using System.ComponentModel;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Rum.FastPath.Linux;

/// <summary>The limits that the operating system sets for this process. Any thread.</summary>
internal static unsafe partial class ResourceLimits
{
    private const int RLIMIT_NOFILE = 7,
        SIGXFSZ = 25,
        EFBIG = 27,
        ENOSPC = 28,
        EDQUOT = 122;

    // With fewer free descriptors a failure is blamed on them: the runtime reports it as a missing assembly or as a
    // lack of memory.
    private const int NearlyNone = 8;

    // Descriptors that connections leave to the rest. The runtime needs two for each assembly that it loads and each
    // thread that it starts, and aborts without them.
    private const int ReservedMax = 256;

    /// <summary>The most files that this process may have open.</summary>
    public static long OpenFilesMax
    {
        get
        {
            long* limit = stackalloc long[2];
            return getrlimit(RLIMIT_NOFILE, limit) == 0 && limit[0] > 0 ? limit[0] : int.MaxValue;
        }
    }

    /// <summary>How many more connections fit below the reserved descriptors, at most. Zero or less: none.</summary>
    public static long ConnectionsLeft =>
        LowestFreeDescriptor() is >= 0 and int lowest
            ? OpenFilesMax - Math.Min(ReservedMax, OpenFilesMax / 4) - lowest
            : 0;

    /// <summary>Names the limit behind a failure; null when the failure has another cause.</summary>
    public static string? Explain(Exception failure)
    {
        Exception cause = failure.GetBaseException();
        int error = cause switch
        {
            ErrnoException known => known.Number,
            SocketException { SocketErrorCode: SocketError.TooManyOpenSockets } => Errno.EMFILE,
            OutOfMemoryException or Win32Exception { NativeErrorCode: Errno.EAGAIN } => Errno.ENOMEM,
            ArgumentOutOfRangeException when cause.Message.Contains("file length", StringComparison.Ordinal) => EFBIG,
            _ => cause is IOException ? cause.HResult : 0,
        };
        if (
            error == Errno.EMFILE
            || LowestFreeDescriptor() is var lowest && (lowest < 0 || lowest + NearlyNone > OpenFilesMax)
        )
            return $"this process has reached its limit of open files (ulimit -n, now {OpenFilesMax}); raise it";
        return error switch
        {
            Errno.ENFILE => "the system has reached its limit of open files (fs.file-max); raise it",
            Errno.ENOMEM => "the operating system refused a thread or memory; raise the limit on threads (ulimit -u, "
                + "pids.max, TasksMax) or on memory (ulimit -v or -l, memory.max, vm.max_map_count)",
            EFBIG => "a file has reached the limit on file size (ulimit -f); raise it",
            ENOSPC or EDQUOT => $"a disk is full or over its quota: {cause.Message}",
            _ => null,
        };
    }

    /// <summary>Starts a thread. False: the operating system refused it.</summary>
    public static bool TryStart(Thread thread)
    {
        try
        {
            thread.UnsafeStart();
            return true;
        }
        catch (Exception e) when (e is OutOfMemoryException or ThreadStartException)
        {
            return false;
        }
    }

    /// <summary>Throws unless so many more threads can run at once.</summary>
    /// <exception cref="OutOfMemoryException">The operating system refused one.</exception>
    public static void RequireThreads(int count)
    {
        var gate = new Lock();
        var started = new List<Thread>();
        try
        {
            lock (gate)
            {
                while (started.Count < count)
                {
                    var thread = new Thread(() => gate.EnterScope().Dispose()) { IsBackground = true };
                    thread.UnsafeStart();
                    started.Add(thread);
                }
            }
        }
        finally
        {
            started.ForEach(static thread => thread.Join());
        }
    }

    /// <summary>Chooses whether a write beyond ulimit -f fails, or kills the process as it does by default.</summary>
    public static void SurviveFileSizeLimit(bool survives) => _ = signal(SIGXFSZ, survives ? 1 : 0);

    /// <summary>Exits at once, without handlers that may need the resource that is missing.</summary>
    [LibraryImport("libc", EntryPoint = "_exit")]
    public static partial void ExitNow(int code);

    // Every lower number is in use. -1: there is none.
    private static int LowestFreeDescriptor()
    {
        int probe = Descriptors.eventfd(0, Descriptors.EFD_CLOEXEC);
        if (probe >= 0)
            _ = Descriptors.close(probe);
        return probe;
    }

    [LibraryImport("libc")]
    private static partial nint signal(int number, nint handler);

    [LibraryImport("libc")]
    private static partial int getrlimit(int resource, long* limit);
}
