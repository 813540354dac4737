namespace Rum.Pager;

/// <summary>Counters since the start and gauges as of now. A copy: it doesn't change after it was taken.</summary>
internal sealed record PagerStatistics
{
    /// <summary>Faults resolved.</summary>
    public long Faults { get; init; }

    /// <summary>Faults resolved with a zero page, without a round trip.</summary>
    public long ZeroFills { get; init; }

    /// <summary>Pages fetched from silos, prefetched ones included.</summary>
    public long PagesFetched { get; init; }

    /// <summary>Pages fetched ahead of their fault.</summary>
    public long PagesPrefetched { get; init; }

    /// <summary>
    /// Pages fetched that did not land in the slot which they are mapped from, and so were copied once: those of
    /// windows, those that came in fragments, and all that come out of memory of the driver's own, like a ring.
    /// </summary>
    public long PagesCopied { get; init; }

    /// <summary>Pages evicted.</summary>
    public long Evictions { get; init; }

    /// <summary>Evicted pages that were dirty and were written back.</summary>
    public long WriteBacks { get; init; }

    /// <summary>Pages that were needed just after their eviction, and came from a local copy.</summary>
    public long Rescues { get; init; }

    /// <summary>Pages dropped by discards.</summary>
    public long Discards { get; init; }

    /// <summary>
    /// Bytes of pages resident now, those in the slot pool included. Never above <see cref="CacheBytes"/>.
    /// </summary>
    public long ResidentBytes { get; init; }

    /// <summary>The cache limit.</summary>
    public long CacheBytes { get; init; }

    /// <summary>Bytes pinned now.</summary>
    public long PinnedBytes { get; init; }

    /// <summary>Page faults waiting now.</summary>
    public int FaultsWaiting { get; init; }

    /// <summary>
    /// Fault times as counts by bucket: bucket b counts those in [lower(b), lower(b + 1)) with lower as in
    /// <c>TimeHistogram</c>.
    /// </summary>
    public IReadOnlyList<long> FaultNs { get; init; } = [];

    /// <summary>Bytes allocated on the managed heap by the pager thread since its start; stays 0 per fault.</summary>
    public long ManagedBytesAllocated { get; init; }

    /// <summary>An estimate of <see cref="Faults"/> with 1.5 times the cache.</summary>
    internal long FaultsWithHalfMore { get; init; }

    /// <summary>The same with twice the cache.</summary>
    internal long FaultsWithTwice { get; init; }

    /// <summary>The sum of the times that faults have taken.</summary>
    internal long WaitedNs { get; init; }

    /// <summary>Pager engines that are running.</summary>
    internal int Engines { get; init; } = 1;

    /// <summary>Workers that have started.</summary>
    internal int Workers { get; init; }

    /// <summary>The figures of two engines together. Both report the limit and the pins of the whole cache.</summary>
    internal PagerStatistics Add(PagerStatistics other) =>
        this with
        {
            Faults = Faults + other.Faults,
            FaultsWithHalfMore = FaultsWithHalfMore + other.FaultsWithHalfMore,
            FaultsWithTwice = FaultsWithTwice + other.FaultsWithTwice,
            WaitedNs = WaitedNs + other.WaitedNs,
            ZeroFills = ZeroFills + other.ZeroFills,
            PagesFetched = PagesFetched + other.PagesFetched,
            PagesPrefetched = PagesPrefetched + other.PagesPrefetched,
            PagesCopied = PagesCopied + other.PagesCopied,
            Evictions = Evictions + other.Evictions,
            WriteBacks = WriteBacks + other.WriteBacks,
            Rescues = Rescues + other.Rescues,
            Discards = Discards + other.Discards,
            // Capacity may move between the two readings.
            ResidentBytes = Math.Min(ResidentBytes + other.ResidentBytes, CacheBytes),
            FaultsWaiting = FaultsWaiting + other.FaultsWaiting,
            FaultNs = [.. FaultNs.Zip(other.FaultNs, static (a, b) => a + b)],
            ManagedBytesAllocated = ManagedBytesAllocated + other.ManagedBytesAllocated,
            Engines = Engines + other.Engines,
        };
}
