namespace Rum.Pager.Jobs;

/// <summary>Adjacent pages that are fetched together, and the lives that they get.</summary>
internal readonly record struct PageWindow(long First, int Count, int Lives);

/// <summary>
/// The windows that scans have fetched, oldest first. Evicting these keeps the rest of the cache, so a scan that is
/// repeated finds part of its data there even if not all of it fits.
/// </summary>
internal sealed class ScanTrail
{
    private const int WindowsMax = 4096;

    private readonly Queue<(JobProcess Process, PageWindow Window)> _windows = new(WindowsMax);
    private long _pages;

    internal void Add(JobProcess process, PageWindow window)
    {
        if (_windows.Count == WindowsMax)
            Take();
        _windows.Enqueue((process, window));
        _pages += window.Count;
    }

    /// <summary>The process of the oldest window, if scans have fetched so many pages since; otherwise null.</summary>
    internal JobProcess? OldestBehind(long pages) =>
        _windows.TryPeek(out var oldest) && _pages - oldest.Window.Count >= pages ? oldest.Process : null;

    internal PageWindow Take()
    {
        PageWindow window = _windows.Dequeue().Window;
        _pages -= window.Count;
        return window;
    }
}
