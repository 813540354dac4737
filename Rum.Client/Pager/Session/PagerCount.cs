using Rum.Core;
using Rum.Core.Configuration;
using Rum.Pager.Common;
using Rum.Pager.Paging;

namespace Rum.Pager.Session;

/// <summary>How many pager engines and workers a program may have (RUM_PAGERS, RUM_WORKERS).</summary>
internal static class PagerCount
{
    private const int AutomaticMax = 8;

    // An engine only pays if it does not take its CPU from the threads that it serves.
    private const int CpusEach = 2;

    // For each engine. With less, its reserves of free pages shrink and write-backs cannot keep a network busy.
    private const long AutomaticCacheBytes = 16 << 20;
    private const long CacheBytesMin = 4 << 20;

    /// <summary>
    /// The most engines. Throws <see cref="CallException"/> if the settings ask for more than are possible.
    /// </summary>
    internal static int Choose(ClientSettings settings, int cpus)
    {
        string? single = WhySingle(settings);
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

    /// <summary>The workers of the first engine.</summary>
    internal static WorkerCount Workers(ClientSettings settings, int cpus) =>
        new(WhyNoWorkers(settings) is null ? settings.Workers : 0, cpus);

    /// <summary>Whether a job or a program with these settings can get any.</summary>
    internal static bool MayHaveWorkers(ClientSettings settings) =>
        new WorkerCount(settings.Workers, Environment.ProcessorCount).Most > 0;

    /// <summary>Null unless there are more engines than CPUs, or RUM_WORKERS cannot be followed.</summary>
    internal static string? Warning(ClientSettings settings, int cpus) =>
        settings.Pagers > cpus
            ? $"rum: RUM_PAGERS is {settings.Pagers}, but this process may use only {cpus} CPU"
                + $"{(cpus == 1 ? "" : "s")}; more pagers than CPUs make faults slower"
        : settings.Workers > 0 && WhyNoWorkers(settings) is { } why
            ? $"rum: RUM_WORKERS is {settings.Workers}, but with {why} a program has no workers"
        : null;

    private static string? WhyOneThread(ClientSettings settings) =>
        settings.Faults == FaultMode.Inline ? "RUM_FAULT=inline"
        : settings.PageTrace.Length > 0 ? "RUM_PAGE_TRACE"
        : null;

    private static string? WhySingle(ClientSettings settings) =>
        WhyOneThread(settings) ?? (settings.OwnsPort ? "a DPDK port of its own" : null);

    // A writer has at most 16 page clients, and engines may take them all.
    private static string? WhyNoWorkers(ClientSettings settings) =>
        settings.Pagers > 1 ? $"RUM_PAGERS={settings.Pagers}" : WhyOneThread(settings);

    private static CallException Refusal(ClientSettings settings, string why) =>
        new(RumError.BadConfiguration, $"RUM_PAGERS is {settings.Pagers}, but {why}.");
}
