using Rum.Core;
using Rum.Core.Cache;

namespace Rum.Pager.Paging;

/// <summary>Settings of the engine.</summary>
internal sealed record PagerEngineOptions
{
    /// <summary>Local pages in all: slots, landing buffers and resident pages. At least 16.</summary>
    public required int CachePages { get; init; }

    /// <summary>After this a fault ends in SIGBUS; 0: never.</summary>
    public long FaultTimeoutNs { get; init; }

    /// <summary>After this a fault on a page of a freed segment ends in SIGBUS, if that is sooner.</summary>
    public long GoneTimeoutNs { get; init; } = 10_000_000_000;

    /// <summary>
    /// How long a segment that had a writer before is waited for until all its silos know the new one, where
    /// <see cref="FaultTimeoutNs"/> says for ever: a call can say what an access can only wait for.
    /// </summary>
    public long TakeOverTimeoutNs { get; init; } = 15_000_000_000;

    /// <summary>Pages evicted at once; 16 where each send costs a system call, else 1.</summary>
    public int EvictionBatch { get; init; } = 1;

    /// <summary>The largest read-ahead window in pages, at most 64; 0 switches read-ahead off.</summary>
    public int WindowPages { get; init; } = 64;

    /// <summary>Whether pages that are fetched bring their neighbours, as far as those are used.</summary>
    public bool Neighbours { get; init; } = true;

    /// <summary>Key of the dirty hash, drawn at random per process.</summary>
    public ulong HashKey { get; init; } = 0x9E3779B97F4A7C15;

    /// <summary>If set, it is used in place of one that is derived from <see cref="HashKey"/>.</summary>
    internal PageHash? Hash { get; init; }

    /// <summary>Where the pages that are used are noted; null: nowhere.</summary>
    public PageTraceWriter? PageTrace { get; init; }

    /// <summary>Where some of the faults are noted; null: nowhere.</summary>
    public FaultSamples? FaultSamples { get; init; }

    /// <summary>The engine's lanes. One that starts with only some of them starts without cache capacity.</summary>
    internal LaneSet Lanes { get; init; } = LaneSet.Single;

    /// <summary>The pins of all engines; null for an engine that is alone.</summary>
    internal PinCounts? Pins { get; init; }

    /// <summary>Null if the program pins the buffers of I/O that eviction cannot see.</summary>
    internal IProgramIo? Io { get; init; }

    /// <summary>Called after the engine has closed a region that has another writer.</summary>
    internal Action? Fenced { get; init; }

    /// <summary>A planted defect for RUM's own tests. It has no effect in a release, and reads as None.</summary>
    public PagerDefect Defect
    {
        get;
        init => field = PlantedDefects.InTests(value);
    }
}
