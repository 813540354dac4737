using System.Runtime.InteropServices;

namespace Rum.Pager.Session;

// As in Rum.Client/Native/ClientStatistics: a test of the .NET API compares their sizes.

/// <summary>Counters and gauges; times in nanoseconds.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct ClientCounters
{
    internal long Faults;
    internal long ZeroFills;
    internal long PagesFetched;
    internal long PagesPrefetched;
    internal long Evictions;
    internal long WriteBacks;
    internal long Rescues;
    internal long Discards;
    internal long ResidentBytes;
    internal long CacheBytes;
    internal long PinnedBytes;
    internal long FaultsWaiting;
    internal long FaultP50Ns;
    internal long FaultP99Ns;
    internal long FaultP999Ns;
    internal long HeapObjects;
    internal long HeapBytes;
    internal long ChargedBytes;
}
