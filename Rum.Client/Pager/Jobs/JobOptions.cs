using Rum.Core.Cache;
using Rum.Pager.Paging;

namespace Rum.Pager.Jobs;

/// <summary>What a <see cref="JobPager"/> is given.</summary>
internal sealed record JobOptions
{
    /// <summary>A fixed size for the cache; 0: it follows the free memory.</summary>
    internal long CacheBytes { get; init; }

    /// <summary>A limit for all anonymous memory of the job; 0: none.</summary>
    internal long MemoryBytes { get; init; }

    /// <summary>Pages leave although they fit, while the job waits less than this share of its time.</summary>
    internal double? MaxStall { get; init; }

    /// <summary>Whether the pager may share the CPU of a thread that faults.</summary>
    internal bool SharesCpu { get; init; }

    /// <summary>Whether the pager refuses to start while the silos are full.</summary>
    internal bool RequiresCapacity { get; init; }

    internal bool PrintsStatistics { get; init; }

    /// <summary>A full path.</summary>
    internal string? ReportFile { get; init; }

    internal WorkerCount Workers { get; init; }

    internal byte Copies { get; init; }

    /// <summary>Zero: none.</summary>
    internal TimeSpan FaultTimeout { get; init; }

    internal PageTraceWriter? PageTrace { get; init; }
}
