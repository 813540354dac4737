using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Rum.Bench;

internal static class Signals
{
    // PosixSignal has no name for it.
    private const PosixSignal SIGSTOP = (PosixSignal)19;

    /// <summary>Stops a process, or lets it continue.</summary>
    public static void Hold(this Process process, bool still) => process.Signal(still ? SIGSTOP : PosixSignal.SIGCONT);
}
