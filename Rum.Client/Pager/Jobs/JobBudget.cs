using Rum.Core;
using Rum.FastPath.Linux;
using Rum.Pager.Paging;

namespace Rum.Pager.Jobs;

/// <summary>
/// Sizes the cache by the free memory. A job that is fetching pages leaves a smaller reserve than an idle one, so
/// memory passes from idle jobs to busy ones in the same cgroup. It also gives way to files that are read again.
/// </summary>
/// <param name="cachePages">A fixed size for the paged memory, or 0.</param>
/// <param name="memoryPages">A limit for all anonymous memory of the job, or 0.</param>
internal sealed class JobBudget(
    FreeMemory free,
    List<JobProcess> processes,
    JobEngine engine,
    long cachePages,
    long memoryPages,
    StallLimit? stall
)
{
    private const long MeasureEveryNs = 2_000_000,
        BusyNs = 500_000_000,
        ClaimNs = 3_000_000_000;
    private const long GrowthPagesMin = 64,
        GrowthPagesUsual = 2048,
        BusyPages = 256;

    // With a stall limit, the cache is only so much larger than its pages, because the policy reckons with its size.
    private const long StallRoomPages = 4096;

    // A pager that started during an outage grows when it connects, and no page can leave before that.
    private const long ConnectionPages = 2048;

    // While the cache shrinks, faults may bring one block for so many evictions from each process.
    private const long EvictionsPerBlock = 4 * PageBlock.Pages;

    private readonly JobRoom _room = engine.Room;
    private readonly int _ownStatm = ProcFile.Open("/proc/self/statm");

    // Hashes of the sets of cgroups that processes are in.
    private HashSet<int> _groups = [],
        _groupsBefore = [];
    private long _measuredNs;
    private long _busyUntilNs;
    private long _fetched;
    private long _fetchedAtCheck;
    private long _evictionsAtGrant;

    // The most shared memory that one process has. The others probably map the same.
    private long _sharedPages;

    // By the machine and the cgroups alone: the pages that are free, and the size that the cache could have.
    private long _freePages;
    private long _sizeByMemory;

    // What is left to the page cache, and the cache's largest size while a claim lasts.
    private long _filePages;
    private (long Size, long UntilNs) _claim;

    /// <summary>The smallest limit that applies, in bytes.</summary>
    internal long LimitBytes => memoryPages > 0 ? Math.Min(memoryPages << Layout.PageShift, free.Limit) : free.Limit;

    /// <summary>Whether a cgroup or a limit on the job's memory decides the cache's size.</summary>
    internal bool HasOwnLimit => cachePages == 0 && stall is null && (memoryPages > 0 || free.Tightest is not null);

    internal JobPeaks Peaks { get; } = new();

    /// <summary>Whether the job has no room but by the cache's smallest size, or by overdrawing.</summary>
    internal bool IsExhausted { get; private set; }

    /// <summary>Whether free memory decides the cache's size, and not a fixed size.</summary>
    internal bool IsLimitedByMemory { get; private set; }

    /// <summary>Whether stopped processes hold the cache, so that the others live on the reserve.</summary>
    internal bool IsHeldByStopped { get; private set; }

    /// <summary>Whether the job can exceed its cache without being killed.</summary>
    internal bool HasSpareMemory => _freePages > FreeMemory.FloorPages;

    /// <summary>The memory of processes whose pages are not tracked yet, because the job fits.</summary>
    internal long UnwatchedBytes { get; private set; }

    /// <summary>What the children of the forks that wait will take. It counts as used.</summary>
    internal long ForkPages { get; set; }

    /// <summary>Whether at least half of the reserve is free.</summary>
    internal bool HasReserve => _freePages + (free.Reserve >> Layout.PageShift) / 2 >= 0;

    // If the cgroup is the job's limit, that must also cover the kernel's memory and other programs there.
    private long? HeldByGroup => HasOwnLimit && memoryPages == 0 ? free.Tightest!.Held >> Layout.PageShift : null;

    /// <summary>A pager that sleeps must measure again before other memory can have used up the reserve.</summary>
    internal long MeasureByNs => _measuredNs + free.SafePauseNs(_freePages);

    internal bool MeasureIfDue(long nowNs)
    {
        bool due = nowNs - _measuredNs >= MeasureEveryNs;
        if (due)
            Measure(nowNs, thorough: false);
        return due;
    }

    /// <summary>Called now and then.</summary>
    internal void Check(long nowNs)
    {
        if (engine.Core.Counts.Fetched - _fetchedAtCheck >= BusyPages)
            _busyUntilNs = nowNs + BusyNs;
        _fetchedAtCheck = engine.Core.Counts.Fetched;
        FollowGroups();
        MeasureAll(nowNs);
        if (stall is null)
            return;
        int pages = stall.PagesToEvict(
            _room.Local - FreeMemory.FloorPages,
            engine.Core.Counts.Faults,
            engine.Core.Counts.WaitedNs,
            nowNs
        );
        engine.Evictor.Shed(Math.Min(pages, engine.Slots.Free));
        engine.Evictor.Unstick();
    }

    /// <summary>Also counts what only <see cref="Peaks"/> needs.</summary>
    internal void MeasureAll(long nowNs)
    {
        long blank = _sharedPages = 0;
        foreach (JobProcess process in processes)
        {
            (long shared, long covered) = process.Status.ReadSizes();
            _sharedPages = Math.Max(_sharedPages, shared);
            // An evicted page of zeros is forgotten, but the kernel's page table for it stays.
            blank += process.IsWatched ? Math.Max(covered - process.Table.Used, 0) : 0;
        }
        Peaks.Zeros = Math.Min(blank, engine.Core.Policy.BlankEvictions);
        Measure(nowNs);
    }

    /// <summary>Observes the cgroups of a process that has joined.</summary>
    internal void Follow(JobProcess process)
    {
        free.FollowNodes(process.Id);
        if (!_groups.Contains(process.Status.ReadGroups()))
            FollowGroups();
    }

    // Finds the limits anew if a process has joined, left or moved to other cgroups.
    private void FollowGroups()
    {
        (_groups, _groupsBefore) = (_groupsBefore, _groups);
        _groups.Clear();
        foreach (JobProcess process in processes)
            _groups.Add(process.Status.ReadGroups());
        if (!_groups.SetEquals(_groupsBefore))
            free.Follow(processes.Select(static process => process.Id));
    }

    internal void Measure(long nowNs, bool thorough = true)
    {
        bool countsAll = memoryPages > 0 || thorough,
            shares = false;
        long local = 0,
            remote = 0,
            stopped = 0,
            unwatched = 0,
            anonymous = countsAll ? ProcFile.AnonymousPages(_ownStatm) : 0;
        foreach (JobProcess process in processes)
        {
            local += process.Table.Local;
            stopped += process.IsStopped ? process.Table.Local : 0;
            unwatched += process.IsWatched ? 0 : process.AnonymousPages;
            anonymous += countsAll ? process.AnonymousPages : 0;
            remote += process.Table.Used - process.Table.Local;
            shares |= process.Space.HasRelatives;
        }
        // Evicting a shared page frees no memory, which only the next measurement shows.
        bool lean = nowNs < _busyUntilNs && !shares;
        UnwatchedBytes = unwatched << Layout.PageShift;
        (_measuredNs, _freePages) = (nowNs, free.Measure(lean, thorough) >> Layout.PageShift);
        // Relatives count the remote pages that they share several times.
        remote = shares ? Math.Min(remote, engine.Slots.Used) : remote;
        if (thorough)
            Peaks.Add(local + unwatched, remote, HeldByGroup ?? anonymous + _sharedPages);
        else if (!shares)
            Peaks.Add(local + unwatched, remote);
        _freePages -= ForkPages + (engine.Core.Channel is null ? ConnectionPages : 0);
        _sizeByMemory = local + unwatched + _freePages;
        // Whichever has to be read back more often, files or remote pages, gains memory from the other.
        long balance = free.TakeFileRefaults() - (engine.Core.Counts.Fetched - _fetched);
        (_filePages, _fetched) = (Math.Clamp(_filePages + balance, 0, local), engine.Core.Counts.Fetched);
        long room = _freePages - _filePages;
        if (nowNs < _claim.UntilNs)
            room = Math.Min(room, _claim.Size - local - unwatched);
        if (memoryPages > 0)
            room = Math.Min(room, memoryPages - anonymous);
        IsExhausted = room + local < FreeMemory.FloorPages;
        room = Math.Max(room, FreeMemory.FloorPages - local);
        long most = Math.Min(
            cachePages > 0 ? cachePages - local : long.MaxValue,
            stall is null ? long.MaxValue : StallRoomPages
        );
        IsLimitedByMemory = room < most;
        room = Math.Min(room, most);
        long floor = FreeMemory.FloorPages - (local - stopped);
        IsHeldByStopped = stopped > 0 && room < floor;
        if (IsHeldByStopped)
            room = Math.Min(floor, _freePages + (free.Reserve >> Layout.PageShift) * 3 / 4);
        _room.Set(local, room);
        KeepFaultsGoing();
    }

    /// <summary>A forked child's pages count as local too, although they take no more memory.</summary>
    internal void Inherited(long pages) => _claim.Size += pages;

    /// <summary>
    /// A process is about to use so much memory that is not paged. The cache leaves it free for a few seconds, but
    /// keeps a quarter of its size.
    /// </summary>
    internal void Claim(long pages, long nowNs)
    {
        Measure(nowNs);
        long size = Math.Max(_sizeByMemory - pages, _sizeByMemory / 4);
        if (nowNs >= _claim.UntilNs || size <= _claim.Size)
            _claim = (size, nowNs + ClaimNs);
        Measure(nowNs, thorough: false);
    }

    /// <summary>The process still waits, so the time of its claim has not begun.</summary>
    internal void ExtendClaim(long nowNs) => _claim.UntilNs = nowNs + ClaimNs;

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
            promised += process.Space.HasRelatives
                ? process.Allowance
                : Math.Max(process.Allowance - process.AnonymousPages, 0);
        }
        return IsExhausted || stall is not null
            ? -1
            : Math.Min(_room.Free - promised, cachePages > 0 ? cachePages - allowed : long.MaxValue);
    }

    // A fork or a claim may take seconds of evictions. Faults wait for all of them only if memory is really short.
    private void KeepFaultsGoing()
    {
        long evictions = engine.Core.Counts.Evictions,
            safePages = _freePages + (free.ReserveBeyondLean >> Layout.PageShift);
        // No page leaves a process while it forks.
        bool isDue = processes.Exists(static process => process.Space.IsForking)
            ? _room.Free < PageBlock.Pages
            : _room.Free < -_room.Reserve && evictions - _evictionsAtGrant >= EvictionsPerBlock * processes.Count;
        if (!isDue || safePages < PageBlock.Pages)
            return;
        _evictionsAtGrant = evictions;
        _room.Overdraw(PageBlock.Pages);
    }
}
