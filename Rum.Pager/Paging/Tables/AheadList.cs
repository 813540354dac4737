using Rum.Core.Cache;

namespace Rum.Pager.Paging;

/// <summary>
/// What was fetched ahead and nobody has touched yet, the oldest first: windows of runs, and trials whether neighbours
/// are used (<see cref="PageFetch.Trial"/>). It takes room from what is used: a program that goes round in a little
/// more than its cache has several times the faults for a tenth of it.
/// </summary>
internal sealed class AheadList(FetchTable fetches, int cachePages)
{
    // Parts of the cache. Trials have the other half of the largest block at least.
    private const int WindowsPart = 16,
        TrialsPart = 32,
        TrialsMin = 1 << (Neighbourhoods.OrderMax - 1);

    // What the program asked for itself.
    private const int AskedPart = 4;

    // When so many pages were evicted since a window was asked for, its run has ended.
    private const int StalePart = 8;

    private int _newest = -1;
    private int _windowPages;
    private int _trialPages;

    /// <summary>The one that was asked for first; -1: there is none. <see cref="PageFetch.Next"/> leads on.</summary>
    internal int Oldest { get; private set; } = -1;

    /// <summary>Pages that windows may have, in a cache of <paramref name="pages"/>.</summary>
    internal static int WindowsMax(int pages) => pages / WindowsPart;

    /// <summary>
    /// Whether a trial of so many pages may begin. None gives way to another, or only those would be judged whose pages
    /// are used soon.
    /// </summary>
    internal bool HasRoomForTrial(int count) =>
        _trialPages + count <= Math.Max(cachePages / TrialsPart, TrialsMin) && fetches.Unused > FetchTable.ForTouches;

    /// <summary>
    /// Whether a window of so many pages may begin; <paramref name="asked"/>: the program asked for it. There may be as
    /// many of them as pages of them: neither may take what others wait for.
    /// </summary>
    internal bool HasRoom(int count, bool asked) =>
        _windowPages + count <= (asked ? cachePages / AskedPart : WindowsMax(cachePages))
        && fetches.Unused > FetchTable.ForTouches;

    /// <summary>Whether the run of a window has ended.</summary>
    internal bool IsStale(in PageFetch f, long evictions) =>
        f.Trial == 0 && evictions - f.Evictions >= cachePages / StalePart;

    internal void Add(int fetch)
    {
        fetches[fetch].Next = -1;
        if (_newest >= 0)
            fetches[_newest].Next = fetch;
        else
            Oldest = fetch;
        _newest = fetch;
        Count(fetches[fetch], 1);
    }

    internal void Remove(int fetch)
    {
        int previous = -1;
        for (int f = Oldest; f != fetch; f = fetches[f].Next)
            previous = f;
        int next = fetches[fetch].Next;
        if (previous >= 0)
            fetches[previous].Next = next;
        else
            Oldest = next;
        if (_newest == fetch)
            _newest = previous;
        Count(fetches[fetch], -1);
    }

    /// <summary>A trial is judged: it is a window like others.</summary>
    internal void EndTrial(ref PageFetch f)
    {
        Count(f, -1);
        f.Trial = 0;
        Count(f, 1);
    }

    private void Count(in PageFetch f, int sign)
    {
        if (f.Trial > 0)
            _trialPages += sign * f.Count;
        else
            _windowPages += sign * f.Count;
    }
}
