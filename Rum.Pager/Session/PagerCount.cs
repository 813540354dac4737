using Rum.Core;
using Rum.Core.Configuration;
using Rum.Pager.Common;

namespace Rum.Pager.Session;

/// <summary>How many pager engines a program may have (RUM_PAGERS).</summary>
internal static class PagerCount
{
    private const int AutomaticMax = 8;

    // An engine only pays if it does not take its CPU from the threads that it serves.
    private const int CpusEach = 2;

    // For each engine. With less, its reserves of free pages shrink and write-backs cannot keep a network busy.
    private const long AutomaticCacheBytes = 16 << 20;
    private const long CacheBytesMin = 4 << 20;

    /// <summary>
    /// The most engines. <paramref name="bypasses"/>: pages go through DPDK or the agent. Throws
    /// <see cref="CallException"/> if the settings ask for more than are possible.
    /// </summary>
    internal static int Choose(ClientSettings settings, bool bypasses, int cpus)
    {
        string? single =
            settings.Faults == FaultMode.Inline ? "RUM_FAULT=inline"
            : settings.PageTrace.Length > 0 ? "RUM_PAGE_TRACE"
            : bypasses ? "DPDK or the agent"
            : null;
        if (settings.Pagers == 0)
            return single is null
                ? (int)Math.Clamp(Math.Min(cpus / CpusEach, settings.CacheBytes / AutomaticCacheBytes), 1, AutomaticMax)
                : 1;
        if (settings.Pagers == 1)
            return 1;
        if (single is not null)
            throw Refusal(settings, $"with {single} a program has one pager; unset RUM_PAGERS");
        if (settings.CacheBytes < settings.Pagers * CacheBytesMin)
            throw Refusal(
                settings,
                $"a cache of {ByteSize.Format(settings.CacheBytes)} allows at most "
                    + $"{Math.Max(settings.CacheBytes / CacheBytesMin, 1)}; lower it, or set RUM_CACHE to "
                    + $"{ByteSize.Format(settings.Pagers * CacheBytesMin)} or more"
            );
        return settings.Pagers;
    }

    /// <summary>Null unless there are more engines than CPUs.</summary>
    internal static string? Warning(ClientSettings settings, int cpus) =>
        settings.Pagers > cpus
            ? $"rum: RUM_PAGERS is {settings.Pagers}, but this process may use only {cpus} CPU"
                + $"{(cpus == 1 ? "" : "s")}; more pagers than CPUs make faults slower"
            : null;

    private static CallException Refusal(ClientSettings settings, string why) =>
        new(RumError.BadConfiguration, $"RUM_PAGERS is {settings.Pagers}, but {why}.");
}
