using Rum.FastPath.Linux;
using static Rum.Pager.Linux.PagerNative;

namespace Rum.Pager.Linux;

/// <summary>What this process may do. Asked, not tried: a filter of system calls may end who tries.</summary>
internal static unsafe class ProcessRights
{
    private const int CapSysNice = 23,
        NiceLimitBase = 20;

    /// <summary>Whether a seccomp filter judges its system calls. By a file, since it may judge prctl, too.</summary>
    internal static bool IsFiltered()
    {
        try
        {
            return File.ReadLines("/proc/self/status")
                .Any(static line => line.StartsWith("Seccomp:", StringComparison.Ordinal) && line[^1] != '0');
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>Whether it may bring a thread back from SCHED_IDLE (sched(7)).</summary>
    internal static bool MayLeaveIdleClass()
    {
        // capget(2): version and thread; then effective, permitted and inheritable, twice 32 of each.
        uint* header = stackalloc uint[2] { CapabilityVersion3, 0 };
        uint* capabilities = stackalloc uint[6];
        if (Capget(header, capabilities) == 0 && (capabilities[0] >> CapSysNice & 1) != 0)
            return true;
        ulong* softAndHard = stackalloc ulong[2];
        return Getrlimit(RlimitNice, softAndHard) == 0 && softAndHard[0] >= (ulong)(NiceLimitBase - Scheduling.Nice);
    }
}
