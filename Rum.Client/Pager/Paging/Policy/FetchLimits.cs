namespace Rum.Pager.Paging;

/// <summary>
/// How much is fetched at a time. Pages in transit take memory from the cache, so the limits are small until a long or
/// fast link, or a program with many threads, needs more.
/// </summary>
internal sealed class FetchLimits(CacheRoom room)
{
    /// <summary>No value of <see cref="Loading"/> or <see cref="Scans"/> exceeds these.</summary>
    internal const int LoadingMax = AheadMax + ForFaults,
        ScansMax = 128;

    private const int AheadMax = 64 * PageBlock.Pages,
        AheadMin = 4 * PageBlock.Pages + MarkersMin,
        ForFaults = 3 * PageBlock.Pages - MarkersMin,
        ScansMin = 32,
        MarkersMin = 24,
        FaultsPerDecay = 256;

    // The most threads that have lately waited at the same time.
    private int _threads;
    private uint _faults;

    /// <summary>The pages that the link delivers in a round trip. Twice as many show whether it has more.</summary>
    internal int PathPages { private get; set; }

    /// <summary>Pages that may be on their way before they are needed.</summary>
    internal int Ahead => (int)Math.Min(Wanted, room.Size / 8);

    /// <summary>With so many pages on their way, each further fetch has only one.</summary>
    internal int Loading => (int)Math.Min(Wanted + ForFaults, room.Size / 4);

    /// <summary>How many scans are followed.</summary>
    internal int Scans => Math.Clamp(2 * _threads, ScansMin, ScansMax);

    /// <summary>Whether more threads fault at a time than the smallest limits serve.</summary>
    internal bool HasManyThreads => Scans > ScansMin;

    /// <summary>How many of their markers may wait in frames.</summary>
    internal int Markers => HasManyThreads ? Scans : MarkersMin;

    /// <summary>The blocks that the windows of all scans together need to keep the link busy.</summary>
    internal int PathBlocks => Math.Min(2 * PathPages, Ahead) / PageBlock.Pages;

    private long Wanted =>
        Math.Clamp(
            Math.Max(2 * PathPages, Math.Min(_threads * PageBlock.Pages / 2, room.Size / 16)),
            AheadMin,
            AheadMax
        );

    /// <summary>A thread has faulted, and so many wait now.</summary>
    internal void Faulted(int waiting) =>
        _threads = Math.Max(Math.Min(waiting, ScansMax), _threads - (++_faults % FaultsPerDecay == 0 ? 1 : 0));
}
