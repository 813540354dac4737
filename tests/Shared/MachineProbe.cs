using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Rum.Tests;

/// <summary>Asks the kernel directly what this machine can do. It shares no code with RUM, on purpose.</summary>
internal static unsafe partial class MachineProbe
{
    private const int CloseOnExec = 0x80000;

    private static readonly Lazy<bool> s_dpdk = new(static () =>
    {
        using Process look = Process.Start("pkg-config", ["--exists", "libdpdk >= 22.11"]);
        look.WaitForExit();
        return look.ExitCode == 0;
    });

    public static bool Dpdk => s_dpdk.Value;

    /// <summary>A container may have the device, and still not let root mount.</summary>
    public static bool Fuse =>
        open("/dev/fuse", 2 | CloseOnExec) is >= 0 and int device
        && close(device) == 0
        && (!Environment.IsPrivilegedProcess || MayMount());

    public static (bool Permitted, bool InKernel, bool Moves) Userfaultfd { get; } = OpenUserfaultfd();

    private static bool MayMount() =>
        Process.RunAndCaptureText("unshare", ["--mount", "true"]).ExitStatus.ExitCode == 0;

    private static (bool, bool, bool) OpenUserfaultfd()
    {
        const long Call = 323,
            UserModeOnly = 1;
        const ulong New = 0xAA00,
            Api = 0xC018AA3F,
            FeatureMove = 1 << 16;
        int descriptor = (int)syscall(Call, CloseOnExec);
        if (descriptor < 0 && open("/dev/userfaultfd", 2 | CloseOnExec) is >= 0 and int device)
        {
            descriptor = ioctl(device, New, (void*)CloseOnExec);
            close(device);
        }
        bool inKernel = descriptor >= 0;
        if (!inKernel && (descriptor = (int)syscall(Call, CloseOnExec | UserModeOnly)) < 0)
            return default;
        ulong* api = stackalloc ulong[] { 0xAA, 0, 0 };
        bool works = ioctl(descriptor, Api, api) == 0;
        close(descriptor);
        return (works, works && inKernel, works && (api[1] & FeatureMove) != 0);
    }

    [LibraryImport("libc")]
    private static partial long syscall(long number, long argument);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int open(string path, int flags);

    [LibraryImport("libc")]
    private static partial int ioctl(int descriptor, ulong request, void* argument);

    [LibraryImport("libc")]
    private static partial int close(int descriptor);
}
