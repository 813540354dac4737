namespace Rum.FastPath.Linux;

/// <summary>The open files of one memory cgroup, v1 or v2, and what was last read from them. Sizes are bytes.</summary>
internal sealed class MemoryGroup(bool unified, int limit, int high, int usage, int statistics) : IDisposable
{
    // Less than this is not worth reading the statistics for at each measurement.
    private const long ReclaimableMin = 1 << 20;

    private long _refaults = -1;
    private long _usage;

    internal long Limit { get; private set; } = long.MaxValue;

    /// <summary>Cached files and kernel caches give way, but the program's code should not have to.</summary>
    internal long Reclaimable { get; private set; }

    /// <summary>The usage that the kernel cannot reclaim.</summary>
    internal long Held => _usage - Reclaimable;

    internal long Anonymous { get; private set; }

    /// <summary>Shared memory and files in tmpfs.</summary>
    internal long Shared { get; private set; }

    /// <summary>In v1, the topmost group that a container sees also knows the limits above it.</summary>
    internal bool IsTopmost { get; set; }

    /// <summary>Null if the folder is no memory cgroup, or the machine's root, which has no limit.</summary>
    internal static MemoryGroup? Open(string folder, bool unified) =>
        !File.Exists(Path.Join(folder, "release_agent"))
        && ProcFile.Open(Path.Join(folder, unified ? "memory.max" : "memory.limit_in_bytes")) is >= 0 and var limit
            ? new(
                unified,
                limit,
                unified ? ProcFile.Open(Path.Join(folder, "memory.high")) : -1,
                ProcFile.Open(Path.Join(folder, unified ? "memory.current" : "memory.usage_in_bytes")),
                ProcFile.Open(Path.Join(folder, "memory.stat"))
            )
            : null;

    internal void ReadLimit(Span<byte> buffer)
    {
        Limit = ProcFile.NumberAfter(ProcFile.Read(limit, buffer), ""u8, long.MaxValue);
        if (unified)
            Limit = Math.Min(Limit, ProcFile.NumberAfter(ProcFile.Read(high, buffer), ""u8, Limit));
        else if (IsTopmost)
            Limit = ProcFile.NumberAfter(ProcFile.Read(statistics, buffer), "\nhierarchical_memory_limit "u8, Limit);
    }

    internal long ReadUsage(Span<byte> buffer) => _usage = ProcFile.NumberAfter(ProcFile.Read(usage, buffer), ""u8);

    /// <summary>Returns how many pages of files were read again after their eviction since the last call.</summary>
    internal long ReadStatistics(Span<byte> buffer, long mappedShared)
    {
        ReadOnlySpan<byte> text = ProcFile.Read(statistics, buffer);
        long files =
                ProcFile.NumberAfter(text, unified ? "\ninactive_file "u8 : "\ntotal_inactive_file "u8)
                + ProcFile.NumberAfter(text, unified ? "\nactive_file "u8 : "\ntotal_active_file "u8),
            mapped = ProcFile.NumberAfter(text, unified ? "\nfile_mapped "u8 : "\ntotal_mapped_file "u8),
            all =
                Math.Max(files - Math.Clamp(mapped - mappedShared, 0, Limit / 4), 0)
                + ProcFile.NumberAfter(text, "\nslab_reclaimable "u8),
            before = _refaults;
        Reclaimable = all < ReclaimableMin ? 0 : all;
        Anonymous = ProcFile.NumberAfter(text, unified ? "anon "u8 : "\ntotal_rss "u8);
        Shared = ProcFile.NumberAfter(text, unified ? "\nshmem "u8 : "\ntotal_shmem "u8);
        _refaults = ProcFile.NumberAfter(
            text,
            unified ? "\nworkingset_refault_file "u8 : "\ntotal_workingset_refault_file "u8
        );
        return before < 0 ? 0 : _refaults - before;
    }

    public void Dispose()
    {
        foreach (int file in (ReadOnlySpan<int>)[limit, high, usage, statistics])
            Descriptors.close(file);
    }
}
