using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Rum.Cli;

/// <summary>Signals that <see cref="Process"/> can't send.</summary>
internal static class Signals
{
    public const int Terminate = 15,
        Continue = 18,
        Stop = 19;

    /// <summary>Sends one; false: the process is gone, or isn't ours.</summary>
    public static bool Send(Process process, int signal) => kill(process.Id, signal) == 0;

#pragma warning disable SYSLIB1054 // LibraryImport would need unsafe code in this room
    [DllImport("libc", SetLastError = true)]
    private static extern int kill(int process, int signal);
#pragma warning restore SYSLIB1054
}
