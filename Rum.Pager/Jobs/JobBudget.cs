using Rum.Core;

namespace Rum.Pager.Jobs;

/// <summary>
/// How many more pages the job may have locally. It is measured now and then, and counted in between.
/// </summary>
/// <param name="cachePages">A fixed size for the paged memory, or 0.</param>
/// <param name="memoryPages">A limit for all anonymous memory of the job, or 0.</param>
internal sealed class JobBudget(FreeMemory free, List<JobProcess> processes, long cachePages, long memoryPages)
{
    // However little is free, a program needs some pages to make progress.
    private const long FloorPages = 1024;
    private const long MeasureEveryNs = 4_000_000;
    private const long GrowthPagesMin = 64,
        GrowthPagesUsual = 2048;

    private readonly int _ownStatm = ProcFile.Open("/proc/self/statm");
    private long _measuredNs;
    private long _loading;
    private long _overdraft;

    /// <summary>Pages that may still be installed; negative if so many must go.</summary>
    internal long Room { get; private set; }

    /// <summary>Paged pages that were local at the last measurement.</summary>
    internal long Local { get; private set; }

    /// <summary>The cache's size now.</summary>
    internal long Size { get; private set; }

    /// <summary>The smallest limit that applies, in bytes.</summary>
    internal long LimitBytes => memoryPages > 0 ? Math.Min(memoryPages << Layout.PageShift, free.Limit) : free.Limit;

    /// <summary>Whether the job has no room but by the cache's smallest size, or by overdrawing.</summary>
    internal bool IsExhausted { get; private set; }

    /// <summary>Whether free memory decides the cache's size, and not a fixed size.</summary>
    internal bool IsLimitedByMemory => cachePages == 0 || Size < cachePages;

    /// <summary>Pages that a fault may take.</summary>
    internal long Available => Math.Max(Room, _overdraft);

    internal void MeasureIfDue(long nowNs)
    {
        if (nowNs - _measuredNs >= MeasureEveryNs)
            Measure(nowNs);
    }

    internal void Measure(long nowNs)
    {
        _measuredNs = nowNs;
        long room = free.Measure() >> Layout.PageShift,
            anonymous = memoryPages > 0 ? ProcFile.AnonymousPages(_ownStatm) : 0;
        Local = 0;
        foreach (JobProcess process in processes)
        {
            Local += process.Table.Local;
            anonymous += memoryPages > 0 ? process.AnonymousPages : 0;
        }
        if (memoryPages > 0)
            room = Math.Min(room, memoryPages - anonymous);
        IsExhausted = room + Local < FloorPages;
        room = Math.Max(room, FloorPages - Local);
        if (cachePages > 0)
            room = Math.Min(room, cachePages - Local);
        Size = Local + room;
        Room = room - _loading;
    }

    /// <summary>Pages were installed, or copied by the kernel.</summary>
    internal void Take(long pages)
    {
        Room -= pages;
        _overdraft = Math.Max(_overdraft - pages, 0);
    }

    /// <summary>Pages have left.</summary>
    internal void Give(long pages) => Room += pages;

    /// <summary>Sets room aside for pages that are being fetched.</summary>
    internal void BeginLoad(long pages)
    {
        Take(pages);
        _loading += pages;
    }

    internal void EndLoad(long pages) => _loading -= pages;

    /// <summary>Nothing can be evicted, so faults go ahead and the kernel decides whether they fit.</summary>
    internal void Overdraw(long pages) => _overdraft = pages;

    /// <summary>
    /// Lets a process that is not watched keep what it has mapped, and map somewhat more. False: the job's mappings
    /// would not fit if they were all used.
    /// </summary>
    internal bool TryAllow(JobProcess process, long mappedPages)
    {
        process.Allowance = mappedPages;
        long spare = Unpromised();
        process.Allowance += Math.Clamp(spare / 2, 0, Math.Max(mappedPages / 2, GrowthPagesUsual));
        return spare >= GrowthPagesMin;
    }

    /// <summary>
    /// The room that is left if every process uses its whole allowance. For a job that is not watched.
    /// </summary>
    internal long Unpromised()
    {
        long promised = 0,
            allowed = 0;
        foreach (JobProcess process in processes)
        {
            allowed += process.Allowance;
            promised += process.Family.Shares
                ? process.Allowance
                : Math.Max(process.Allowance - process.AnonymousPages, 0);
        }
        return IsExhausted ? -1 : Math.Min(Room - promised, cachePages > 0 ? cachePages - allowed : long.MaxValue);
    }
}
