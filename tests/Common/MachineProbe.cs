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

    public static (bool Permitted, bool InKernel, bool Moves) Userfaultfd { get; } = OpenUserfaultfd();

    /// <summary>Whether a range that held a small page can get a huge page after it was discarded.</summary>
    public static bool ReplacesSmallPagesByHuge()
    {
        const nint Huge = 2 << 20;
        const int ReadWrite = 3,
            PrivateAnonymous = 0x22,
            DontNeed = 4,
            WantHuge = 14,
            NoHuge = 15;
        nint mapped = mmap(0, 2 * Huge, ReadWrite, PrivateAnonymous, -1, 0);
        Assert.NotEqual(-1, mapped);
        nint at = (mapped + Huge - 1) & -Huge;
        madvise(at, Huge, NoHuge);
        *(byte*)at = 1;
        madvise(at, Huge, DontNeed);
        madvise(at, Huge, WantHuge);
        *(byte*)at = 1;
        // Only a huge page makes the last small page of the range resident too.
        byte resident = 0;
        mincore(at + Huge - 4096, 4096, &resident);
        munmap(mapped, 2 * Huge);
        return (resident & 1) != 0;
    }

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

    [LibraryImport("libc")]
    private static partial nint mmap(nint address, nint length, int protection, int flags, int descriptor, long offset);

    [LibraryImport("libc")]
    private static partial int munmap(nint address, nint length);

    [LibraryImport("libc")]
    private static partial int madvise(nint address, nint length, int advice);

    [LibraryImport("libc")]
    private static partial int mincore(nint address, nint length, byte* resident);
}
