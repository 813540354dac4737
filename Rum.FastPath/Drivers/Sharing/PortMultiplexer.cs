using Rum.FastPath.Frames;

namespace Rum.FastPath.Drivers.Sharing;

/// <summary>
/// Shares one port among the threads of a program, as an agent does among programs. It has no thread of its own: each
/// user sends under a lock, and whoever polls copies the replies to the inboxes of all. Ciphers run outside the lock.
/// </summary>
internal sealed unsafe class PortMultiplexer
{
    private readonly Lock _lock = new();
    private readonly RxFrame[] _burst = new RxFrame[MultiplexedDriver.BurstMax];
    private readonly List<MultiplexedDriver> _users = [];
    private readonly IDriver _port;
    private volatile bool _isClosed;

    /// <param name="port">Without keys. Any thread must be able to ask it for payloads and for a hang-up.</param>
    public PortMultiplexer(IDriver port)
    {
        _port = port;
        _users.Add(Owner = new(this, port, tag: -1));
    }

    /// <summary>It gets all frames that are for no other user. Disposing of it closes the port.</summary>
    public MultiplexedDriver Owner { get; }

    public bool Disconnected => _isClosed || _port.Disconnected;

    /// <summary>The driver of one more user; null if the port will never work again.</summary>
    public MultiplexedDriver? Join()
    {
        lock (_lock)
        {
            if (Disconnected)
                return null;
            // At random, because other programs may have the same address.
            int tag;
            do tag = Random.Shared.Next(AgentTag.Count);
            while (UserWith(tag) != Owner);
            _users.Add(new(this, _port, tag));
            return _users[^1];
        }
    }

    public void Leave(MultiplexedDriver user)
    {
        lock (_lock)
        {
            _users.Remove(user);
            if (user != Owner)
                return;
            _isClosed = true;
            _port.Dispose();
            _users.ForEach(static other => other.Inbox.Wake());
        }
    }

    public int Send(ReadOnlySpan<TxFrame> frames)
    {
        lock (_lock)
            return _isClosed ? frames.Length : _port.Send(frames);
    }

    public int Receive(FrameInbox inbox, Span<RxFrame> frames)
    {
        lock (_lock)
        {
            if (inbox.IsEmpty && !_isClosed)
                Distribute();
            return inbox.Take(frames);
        }
    }

    public bool PrepareWait(FrameInbox inbox)
    {
        lock (_lock)
        {
            if (!inbox.TrySleep())
                return false;
            if (_isClosed || _port.PrepareWait())
                return true;
            EndWait(inbox);
            return false;
        }
    }

    public void FinishWait(FrameInbox inbox)
    {
        if (!inbox.Sleeps)
            return;
        lock (_lock)
            EndWait(inbox);
    }

    // The port must go on waking the others, and what has arrived meanwhile would not.
    private void EndWait(FrameInbox inbox)
    {
        inbox.EndSleep();
        if (_isClosed)
            return;
        _port.FinishWait();
        if (_users.Find(static user => user.Inbox.Sleeps) is { } sleeper && !_port.PrepareWait())
            sleeper.Inbox.Wake();
    }

    private void Distribute()
    {
        int count = _port.Receive(_burst);
        foreach (ref readonly RxFrame frame in _burst.AsSpan(0, count))
        {
            if (!AgentTag.IsNotice(frame))
                UserWith(AgentTag.OfReply((FrameHeader*)frame.Header)).Inbox.Put(frame);
            else
                foreach (MultiplexedDriver user in _users)
                    user.Inbox.Put(frame);
        }
        _port.Release();
    }

    private MultiplexedDriver UserWith(int tag)
    {
        foreach (MultiplexedDriver user in _users)
            if (user.Tag == tag)
                return user;
        return Owner;
    }
}
