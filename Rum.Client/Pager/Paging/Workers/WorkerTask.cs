namespace Rum.Pager.Paging;

/// <summary>Work on pages that touches no table. Its fields belong to a worker while it is pending.</summary>
internal abstract class WorkerTask
{
    private volatile bool _isPending;

    internal bool IsPending => _isPending;

    internal void Begin() => _isPending = true;

    /// <summary>False: it cannot go on now, and needs another turn.</summary>
    internal bool Run()
    {
        if (!TryFinish())
            return false;
        _isPending = false;
        return true;
    }

    private protected abstract bool TryFinish();
}
