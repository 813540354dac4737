using Rum.FastPath.Linux;
using Rum.Pager.Linux;

namespace Rum.Pager.Jobs;

/// <summary>What /proc says now about the state and the cgroups of one process.</summary>
internal sealed class ProcessStatus(string id) : IDisposable
{
    private readonly int _groups = ProcFile.Open($"/proc/{id}/cgroup");

    /// <summary>Of /proc/PID/status.</summary>
    internal int Descriptor { get; } = ProcFile.Open($"/proc/{id}/status");

    internal bool IsStopped => ProcFile.Read(Descriptor, stackalloc byte[256]).IndexOf("\nState:\tT"u8) >= 0;

    internal bool DumpsCore => ProcFile.Read(Descriptor, stackalloc byte[2048]).IndexOf("\nCoreDumping:\t1"u8) >= 0;

    /// <summary>Whether it has several threads besides the mover.</summary>
    internal bool HasThreads =>
        ProcFile.NumberAfter(ProcFile.Read(Descriptor, stackalloc byte[8192]), "\nThreads:\t"u8) > 2;

    /// <summary>A hash of the names of its cgroups.</summary>
    internal int ReadGroups()
    {
        var hash = new HashCode();
        hash.AddBytes(ProcFile.Read(_groups, stackalloc byte[4096]));
        return hash.ToHashCode();
    }

    public void Dispose()
    {
        PagerNative.Close(Descriptor);
        PagerNative.Close(_groups);
    }
}
