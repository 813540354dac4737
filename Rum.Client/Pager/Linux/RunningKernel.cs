using System.Text;
using Rum.Core;
using Rum.FastPath.Linux;

namespace Rum.Pager.Linux;

/// <summary>What this machine's kernel is known to get wrong.</summary>
internal static class RunningKernel
{
    /// <summary>Whether UFFDIO_MOVE could crash it, with the swap devices that it has now.</summary>
    internal static bool ForbidsMoves() =>
        MoveDefect.ForbidsMoves(StartOf("/proc/sys/kernel/osrelease"), StartOf("/proc/swaps"));

    private static string StartOf(string path)
    {
        int file = ProcFile.Open(path);
        if (file < 0)
            return "";
        string text = Encoding.ASCII.GetString(ProcFile.Read(file, stackalloc byte[256]));
        PagerNative.Close(file);
        return text;
    }
}
