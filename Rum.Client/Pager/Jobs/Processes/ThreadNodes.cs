namespace Rum.Pager.Jobs;

/// <summary>
/// The NUMA node on which a page of a process belongs: that of the thread whose last fault was nearest to it. That also
/// covers pages which come ahead of a thread.
/// </summary>
/// <param name="nodeOfThread">Takes some 10 us, and returns -1 if the node is unknown.</param>
internal sealed class ThreadNodes(Func<int, int> nodeOfThread)
{
    private const long LookEveryNs = 50_000_000,
        ForgetNs = 1_000_000_000;

    private readonly (int Thread, int Node, long Page, long LookedNs)[] _threads = new (int, int, long, long)[128];
    private int _count;

    internal void Faulted(int thread, long page, long nowNs)
    {
        for (int i = _count - 1; i >= 0; i--)
            if (nowNs - _threads[i].LookedNs > ForgetNs)
                _threads[i] = _threads[--_count];
        int at = 0;
        while (at < _count && _threads[at].Thread != thread)
            at++;
        if (at == _threads.Length)
            at = thread % _threads.Length;
        if (at == _count || _threads[at].Thread != thread || nowNs - _threads[at].LookedNs >= LookEveryNs)
            _threads[at] = (thread, nodeOfThread(thread), page, nowNs);
        (_threads[at].Page, _count) = (page, Math.Max(_count, at + 1));
    }

    /// <summary>-1 if it is unknown.</summary>
    internal int NodeFor(long page)
    {
        (int node, long nearest) = (-1, long.MaxValue);
        foreach (var thread in _threads.AsSpan(0, _count))
            if (Math.Abs(thread.Page - page) < nearest)
                (node, nearest) = (thread.Node, Math.Abs(thread.Page - page));
        return node;
    }
}
