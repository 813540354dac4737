namespace Rum.FastPath.Server.Pool;

/// <summary>
/// How many sparse pages the council has reserved on this silo; unlimited until it has said so. The page thread, but
/// any thread may read <see cref="WantsMore"/>.
/// </summary>
internal sealed class SparseLimit
{
    private long _pages = long.MaxValue,
        _lowAt = long.MaxValue;
    private volatile bool _wantsMore;

    /// <summary>Called once for each limit, when three quarters of its unused pages are taken. Must be quick.</summary>
    public Action? RunsLow { get; set; }

    /// <summary>Whether writes have come near the limit since it was set.</summary>
    public bool WantsMore => _wantsMore;

    public void Set(long pages, long taken) =>
        (_pages, _lowAt, _wantsMore) = (pages, pages - (Math.Max(0, pages - taken) / 4), false);

    public bool IsReached(long taken) => taken >= _pages;

    /// <summary>Whether one more page may be stored.</summary>
    public bool Admits(long taken)
    {
        if (taken < _lowAt)
            return true;
        if (!_wantsMore)
        {
            _wantsMore = true;
            RunsLow?.Invoke();
        }
        return taken < _pages;
    }
}
