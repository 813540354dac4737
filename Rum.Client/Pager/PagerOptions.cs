using Rum.Core;
using Rum.Core.Cache;
using Rum.FastPath.Tracing;
using Rum.Pager.Paging;

namespace Rum.Pager;

/// <summary>Settings of a pager.</summary>
internal sealed record PagerOptions
{
    /// <summary>Local memory for pages, kept exactly. At least 64 KiB.</summary>
    public long CacheBytes { get; init; } = 64L << 20;

    /// <summary>Whether the cache follows the free memory, up to <see cref="CacheBytes"/>.</summary>
    internal bool FollowsFreeMemory { get; init; }

    /// <summary>How pages get in and out.</summary>
    public PagerMode Mode { get; init; }

    /// <summary>Whether memory stays local while I/O may be writing to it unseen; otherwise the program pins.</summary>
    internal bool ChecksIo { get; init; } = true;

    /// <summary>Whether the channel drives a DPDK port, whose device is then not taken for the program's.</summary>
    internal bool OwnsPort { get; init; }

    /// <summary>Who resolves faults.</summary>
    public FaultMode Faults { get; init; }

    /// <summary>After this a fault ends in SIGBUS; zero: never.</summary>
    public TimeSpan FaultTimeout { get; init; }

    /// <summary>
    /// How long an access to a page of a freed segment waits before it ends in SIGBUS, if that is sooner: meanwhile a
    /// session that expired is told so, and its pages are unmapped.
    /// </summary>
    public TimeSpan GoneTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Pages evicted at once: 16 where each send costs a system call, else 1.</summary>
    public int EvictionBatch { get; init; } = 1;

    /// <summary>The largest read-ahead window in pages (0 to 64).</summary>
    public int WindowPages { get; init; } = 64;

    /// <summary>Has the pager thread of librum.so share the CPU of a thread that faults often, where it may.</summary>
    public bool FollowFaults { get; init; } = true;

    /// <summary>Where messages go; standard error by default. Called by the pager thread.</summary>
    public Action<string>? Log { get; init; }

    /// <summary>
    /// Whether a page that is waited for is worth a message, which it would be each second; null: always. Called by the
    /// pager thread.
    /// </summary>
    public Func<PageTrouble, bool>? ShouldReport { get; init; }

    /// <summary>
    /// Names shard and silo of a page for messages; without it only segment and page are named. Called by the pager
    /// thread.
    /// </summary>
    public Func<FastPath.Client.SegmentHandle, long, string>? Describe { get; init; }

    /// <summary>What messages call a segment instead of its number. Called by the pager thread.</summary>
    internal Func<SegmentId, string?>? TitleOf { get; init; }

    /// <summary>Where the pager thread notes the moments of a fault; null: nowhere. For benchmarks.</summary>
    public StageTrace? Trace { get; init; }

    /// <summary>Where the pages that are used are noted; null: nowhere. For the simulator of the cache.</summary>
    public PageTraceWriter? PageTrace { get; init; }

    /// <summary>Where some of the faults are noted; null: nowhere. For traces.</summary>
    public FaultSamples? FaultSamples { get; init; }

    /// <summary>The most engines. More than one need <see cref="OpenChannel"/> and a pager thread for faults.</summary>
    internal int EnginesMax { get; init; } = 1;

    /// <summary>The engines that start at once. The others start when the load asks for them.</summary>
    internal int EnginesAtStart { get; init; } = 1;

    /// <summary>Those of the first engine. They need <see cref="OpenChannel"/> and a pager thread.</summary>
    internal WorkerCount Workers { get; init; }

    /// <summary>Opens the channel of one more engine or worker. The caller disposes of it, after the pager.</summary>
    internal Func<FastPath.Client.IPageChannel>? OpenChannel { get; init; }

    /// <summary>A planted defect for RUM's own tests. It has no effect in a release, and reads as None.</summary>
    public PagerDefect Defect
    {
        get;
        init => field = PlantedDefects.InTests(value);
    }
}
