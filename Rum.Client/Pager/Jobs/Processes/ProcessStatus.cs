using Rum.Core;
using Rum.FastPath.Linux;
using Rum.Pager.Linux;
using Rum.Pager.Paging;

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

    /// <summary>Its resident shared memory, and the pages that its page tables have entries for.</summary>
    internal (long SharedPages, long CoveredPages) ReadSizes()
    {
        ReadOnlySpan<byte> text = ReadSpaced(stackalloc byte[8192]);
        return (PagesAfter(text, "\nRssShmem:"u8), PagesAfter(text, "\nVmPTE:"u8) * PageTable.LeafPages);
    }

    /// <summary>The most anonymous pages that were resident, if its other pages were as many then as now.</summary>
    internal long PeakAnonymousPages
    {
        get
        {
            ReadOnlySpan<byte> text = ReadSpaced(stackalloc byte[8192]);
            return PagesAfter(text, "\nVmHWM:"u8) - PagesAfter(text, "\nVmRSS:"u8) + PagesAfter(text, "\nRssAnon:"u8);
        }
    }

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

    private static long PagesAfter(ReadOnlySpan<byte> text, ReadOnlySpan<byte> label) =>
        ProcFile.NumberAfter(text, label) << 10 >> Layout.PageShift;

    private Span<byte> ReadSpaced(Span<byte> buffer)
    {
        Span<byte> text = ProcFile.Read(Descriptor, buffer);
        text.Replace((byte)'\t', (byte)' ');
        return text;
    }
}
