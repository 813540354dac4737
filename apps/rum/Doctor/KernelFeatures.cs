using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Rum.FastPath.Linux;

namespace Rum.Cli.Doctor;

/// <summary>
/// What the kernel offers this process, found by trying it. A version number does not tell, because distributions
/// backport features and sandboxes remove them.
/// </summary>
/// <param name="FaultsError">Why no userfaultfd opens, as an errno; 0 if one does.</param>
/// <param name="UserModeOnly">Whether it reports no faults inside system calls.</param>
/// <param name="FaultFeatures">Its UFFD_FEATURE bits.</param>
/// <param name="MissingCalls">The other calls that RUM needs and that fail.</param>
internal sealed record KernelFeatures(
    int FaultsError,
    bool UserModeOnly,
    ulong FaultFeatures,
    IReadOnlyList<string> MissingCalls
)
{
    public const string Device = "/dev/userfaultfd";

    private const long SYS_ioctl = 16,
        SYS_madvise = 28,
        SYS_userfaultfd = 323,
        SYS_pidfd_open = 434,
        SYS_close_range = 436,
        MADV_POPULATE_WRITE = 23,
        USERFAULTFD_IOC_NEW = 0xAA00,
        UFFD_USER_MODE_ONLY = 1;
    private const ulong UFFDIO_API = 0xC018AA3F,
        UFFD_API = 0xAA,
        UFFD_FEATURE_MOVE = 1 << 16;

    // What librum.so and librum-preload.so ask for.
    private static readonly (int Bit, string Name)[] s_needed =
    [
        (0, "PAGEFAULT_FLAG_WP"),
        (2, "EVENT_REMAP"),
        (3, "EVENT_REMOVE"),
        (6, "EVENT_UNMAP"),
        (7, "SIGBUS"),
        (8, "THREAD_ID"),
    ];

    /// <summary>Whether pages are known to be mapped by copying them.</summary>
    public bool LacksMove => FaultsError == 0 && (FaultFeatures & UFFD_FEATURE_MOVE) == 0;

    /// <summary>What is known to be missing, by the kernel's names.</summary>
    public IEnumerable<string> Missing =>
        s_needed
            .Where(feature => FaultsError == 0 && (FaultFeatures & (1UL << feature.Bit)) == 0)
            .Select(static feature => $"UFFD_FEATURE_{feature.Name}")
            .Concat(MissingCalls);

    /// <summary>Opens a userfaultfd in the ways and the order of the pager.</summary>
    public static KernelFeatures Probe()
    {
        long faults = OpenThroughDevice();
        if (faults < 0)
            faults = syscall(SYS_userfaultfd, Descriptors.O_CLOEXEC, 0, 0);
        bool userModeOnly = faults < 0;
        if (userModeOnly)
            faults = syscall(SYS_userfaultfd, Descriptors.O_CLOEXEC | UFFD_USER_MODE_ONLY, 0, 0);
        if (faults < 0)
            return new(Marshal.GetLastPInvokeError(), false, 0, ProbeCalls());
        using var opened = new SafeFileHandle((nint)faults, ownsHandle: true);
        ulong[] handshake = [UFFD_API, 0, 0];
        int error = ioctl(opened, UFFDIO_API, handshake) == 0 ? 0 : Marshal.GetLastPInvokeError();
        return new(error, userModeOnly, handshake[1], ProbeCalls());
    }

    private static long OpenThroughDevice()
    {
        try
        {
            using SafeFileHandle device = File.OpenHandle(
                Device,
                FileMode.Open,
                FileAccess.ReadWrite,
                FileShare.ReadWrite
            );
            return syscall(SYS_ioctl, device.DangerousGetHandle(), USERFAULTFD_IOC_NEW, Descriptors.O_CLOEXEC);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return -1;
        }
    }

    // The ranges hold no descriptor and no memory, so nothing changes.
    private static List<string> ProbeCalls()
    {
        List<string> missing = [];
        if (syscall(SYS_close_range, uint.MaxValue, uint.MaxValue, 0) != 0)
            missing.Add("close_range");
        if (syscall(SYS_madvise, 0, 0, MADV_POPULATE_WRITE) != 0)
            missing.Add(nameof(MADV_POPULATE_WRITE));
        using var self = new SafeFileHandle((nint)syscall(SYS_pidfd_open, Environment.ProcessId, 0, 0), true);
        if (self.IsInvalid)
            missing.Add("pidfd_open");
        return missing;
    }

    [DllImport("libc", SetLastError = true)]
    private static extern long syscall(long number, long first, long second, long third);

    [DllImport("libc", SetLastError = true)]
    private static extern int ioctl(SafeFileHandle file, ulong request, [In, Out] ulong[] argument);
}
