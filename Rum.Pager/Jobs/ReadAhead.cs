namespace Rum.Pager.Jobs;

/// <summary>
/// Decides which neighbours come with a faulting page, and how long they stay. Each fault marks the entry where a
/// stream would fault next. A fault on a fresh mark continues that stream with twice the window, so any number of
/// streams can run at once. A fault near a recent one fetches its whole cluster.
/// </summary>
/// <param name="enabled">False: each page comes by itself.</param>
internal sealed class ReadAhead(SlotReader reader, JobBudget budget, ScanTrail trail, bool enabled)
{
    // The window of level n has 2 << n pages. At the last level the next window is fetched at the same time.
    private const int ScanLevel = 4,
        LevelMax = 5,
        AfterClusterLevel = 3;

    // No level: the mark of a page near a single fault.
    private const int Near = 7;

    // A stream's mark expires after about 2,048 faults, and a near one after 256.
    private const int FaultsPerStamp = 16,
        StreamStamps = 128,
        NearStamps = 16;
    private const int ClusterPages = 8,
        CachePart = 32;

    // The pager sees no hits, so a page stays the longer the more it costs to fetch again.
    private const int DemandLives = PageEntry.LivesMax,
        WindowLives = 3,
        ScanLives = 0;

    private readonly PairGuess _pairs = new();
    private long _faults;

    private int Stamp => (int)(_faults / FaultsPerStamp) & PageEntry.StampMask;

    private int Most =>
        (int)Math.Min(Math.Min(reader.WindowPages, budget.Available), Math.Max(budget.Size / CachePart, 1));

    /// <summary>Fetches a remote page that a thread waits for. False: there is no room for it now.</summary>
    internal bool TryFetch(JobProcess process, long page, long sinceNs)
    {
        if (Most <= 0)
            return false;
        _faults++;
        _pairs.Faulted(page);
        PageTable table = process.Table;
        PageEntry entry = table[page];
        int level = enabled ? LevelOf(entry) : 0;
        table[page] = entry.Expecting(0, 1, 0);
        if (level > 0)
            Continue(process, page, entry.Step, level, sinceNs);
        else if (enabled && entry.Level == Near && AgeOf(entry) <= NearStamps && Most >= ClusterPages)
        {
            long first = page & -ClusterPages;
            reader.Begin(process, new(first, ClusterPages, WindowLives), page, sinceNs);
            Mark(table, first + ClusterPages, 1, AfterClusterLevel, reach: 1);
            Mark(table, first - 1, -1, AfterClusterLevel, reach: 1);
        }
        else
            FetchAlone(process, page, sinceNs);
        if (level < ScanLevel)
            table[page] = table[page].WithLives(DemandLives);
        return true;
    }

    /// <summary>A thread has caught up with a window that is on its way, so the one after it is due.</summary>
    internal void OnLoading(JobProcess process, long page, long nowNs)
    {
        PageEntry entry = process.Table[page];
        if (LevelOf(entry) != LevelMax)
            return;
        process.Table[page] = entry.Expecting(0, 1, 0);
        FetchAhead(process, page + entry.Step * SlotReader.WindowPagesMax, entry.Step, nowNs);
    }

    private void FetchAlone(JobProcess process, long page, long sinceNs)
    {
        PageTable table = process.Table;
        int count = enabled && Most > 1 && table[page + 1].Place == PagePlace.Remote ? _pairs.PagesFor(page) : 1;
        reader.Begin(process, new(page, count, DemandLives), page, sinceNs);
        for (long near = page - ClusterPages; near <= page + ClusterPages; near++)
        {
            int level = near == page - 1 || near == page + count ? 1 : Near;
            if (table[near] is { Place: PagePlace.Remote } other && LevelOf(other) == 0)
                table[near] = other.Expecting(level, near < page ? -1 : 1, Stamp);
        }
    }

    private void Continue(JobProcess process, long page, int step, int level, long sinceNs)
    {
        long next = FetchWindow(process, page, step, level, page, sinceNs);
        if (level == LevelMax)
            FetchAhead(process, next, step, sinceNs);
        else
            Mark(process.Table, next, step, level + 1, reach: 2 << level);
    }

    private void FetchAhead(JobProcess process, long page, int step, long nowNs)
    {
        const int window = SlotReader.WindowPagesMax;
        if (Mark(process.Table, page, step, LevelMax, window) is >= 0 and var first && Most >= window)
            Mark(process.Table, FetchWindow(process, first, step, LevelMax, -1, nowNs), step, LevelMax, window);
    }

    // Returns the page after the window.
    private long FetchWindow(JobProcess process, long page, int step, int level, long wanted, long sinceNs)
    {
        int count = Math.Min(2 << level, Most);
        var window = new PageWindow(
            step > 0 ? page : page - count + 1,
            count,
            level < ScanLevel ? WindowLives : ScanLives
        );
        reader.Begin(process, window, wanted, sinceNs);
        if (level >= ScanLevel)
            trail.Add(process, window);
        return page + step * count;
    }

    // Marks the first remote page within reach, and returns it; -1 if there is none.
    private long Mark(PageTable table, long page, int step, int level, int reach)
    {
        for (; reach > 0; reach--, page += step)
        {
            PageEntry entry = table[page];
            if (entry.Place != PagePlace.Remote)
                continue;
            if (LevelOf(entry) <= level)
                table[page] = entry.Expecting(level, step, Stamp);
            return page;
        }
        return -1;
    }

    private int AgeOf(PageEntry entry) => (Stamp - entry.Stamp) & PageEntry.StampMask;

    private int LevelOf(PageEntry entry) => entry.Level != Near && AgeOf(entry) <= StreamStamps ? entry.Level : 0;
}
