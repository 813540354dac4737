using Rum.FastPath.Linux;
using Rum.FastPath.Memory;

namespace Rum.Pager.Paging;

/// <summary>How engines wake the balancer without ever waiting for it.</summary>
internal sealed class BalancerAlarm : IDisposable
{
    // Not an event of the runtime: those share a lock, which a starved pager may hold.
    private readonly WakeEvent _event = new();
    private volatile bool _sleeps;
    private int _fenced;

    internal void Wake() => _event.Set();

    /// <summary>An engine has work. Costs one read unless the balancer sleeps.</summary>
    internal void NoteActivity()
    {
        if (!_sleeps)
            return;
        _sleeps = false;
        _event.Set();
    }

    /// <summary>An engine has closed a region that another writer took over. The others must follow.</summary>
    internal void NoteFenced()
    {
        Volatile.Write(ref _fenced, 1);
        _event.Set();
    }

    internal bool TakeFenced() => Interlocked.Exchange(ref _fenced, 0) != 0;

    /// <summary>Waits for so long, or with a negative time until there is activity.</summary>
    internal void Wait(long timeoutNs)
    {
        _sleeps = timeoutNs < 0;
        if (Polling.WaitReadable([_event.Descriptor], timeoutNs) > 0)
            _event.Clear();
        _sleeps = false;
    }

    public void Dispose() => _event.Dispose();
}
