using Rum.KeyValue.Protocol;

namespace Rum.KeyValue.Blocking;

/// <summary>A client that waits for an element. Whoever serves it writes its reply.</summary>
internal sealed class Waiter(long clientId, int database, Pop pop, ReplyWriter reply, Func<bool> hasHungUp)
{
    private readonly object _signal = new();
    private bool _isAwake;

    /// <summary>What CLIENT UNBLOCK calls it.</summary>
    public long ClientId => clientId;

    public int Database => database;

    public Pop Pop => pop;

    public ReplyWriter Reply => reply;

    /// <summary>Whether it has disconnected, by what the kernel knows now.</summary>
    public bool HasHungUp => hasHungUp();

    /// <summary>Ends its wait. Any thread.</summary>
    public void Wake()
    {
        lock (_signal)
        {
            _isAwake = true;
            Monitor.Pulse(_signal);
        }
    }

    /// <summary>Returns when it is woken or the time has passed; 0 is no limit.</summary>
    public void Sleep(long timeoutMs)
    {
        lock (_signal)
        {
            for (long left = timeoutMs == 0 ? long.MaxValue : timeoutMs; left > 0 && !_isAwake; left -= int.MaxValue)
                Monitor.Wait(_signal, (int)Math.Min(left, int.MaxValue));
        }
    }
}
