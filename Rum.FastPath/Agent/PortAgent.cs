using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.SharedMemory;

namespace Rum.FastPath.Agent;

/// <summary>
/// Shares one port among the programs of a machine, each over rings of its own. It has no keys: it reads only headers,
/// which are not encrypted. One thread, which also owns the port.
/// </summary>
internal sealed class PortAgent : IForwarder, IDisposable
{
    // While the thread spins. It also paces new connections, so that a program that connects in a loop takes little.
    private const long LookNs = 1_000_000;

    private readonly AgentPrograms _programs;
    private readonly AgentRequests _requests;
    private readonly AgentReplies _replies;
    private long _lookNs;

    /// <summary>Takes over the listener. The port stays the caller's.</summary>
    public PortAgent(AgentPort port, SharedMemoryListener listener, int connectionsMax = AgentPrograms.ConnectionsMax)
    {
        Port = port;
        _programs = new AgentPrograms(listener, port.Driver.Traits.MaxPayload, connectionsMax);
        _requests = new AgentRequests(_programs, port);
        _replies = new AgentReplies(_programs, port.Driver);
    }

    public AgentPort Port { get; }

    public long Forwarded => _requests.Forwarded + _replies.Delivered;

    public bool NeedsTimer => _requests.AnyPaused;

    /// <summary>Readable when a program wants attention. The port has its own.</summary>
    public int WaitDescriptor => _programs.Connections.WaitDescriptor;

    /// <summary>Any thread.</summary>
    public AgentCounters Counters =>
        new()
        {
            Programs = _programs.Connections.Active.Length,
            Refused = _programs.Connections.Counters.Refused,
            Violations = _programs.Connections.Counters.Violations,
            Requests = _requests.Forwarded,
            RequestsInvalid = _requests.Invalid,
            Replies = _replies.Delivered,
            RepliesDropped = _replies.Dropped,
        };

    /// <summary>
    /// Forwards a burst in each direction. Returns how many frames at the front of <paramref name="frames"/> are for
    /// the port's owner, which then releases the port's driver.
    /// </summary>
    public int Poll(long nowNs, Span<RxFrame> frames)
    {
        if (nowNs >= _lookNs)
        {
            _lookNs = nowNs + LookNs;
            LookAtSockets();
        }
        int locals = _requests.Forward(nowNs, frames[..(frames.Length / 2)]),
            end = locals + Port.Driver.Receive(frames[locals..]),
            kept = locals;
        for (int i = locals; i < end; i++)
        {
            if (_replies.TryDeliver(frames[i], nowNs))
                continue;
            // A swap, so that no landing buffer is lost.
            (frames[kept], frames[i]) = (frames[i], frames[kept]);
            kept++;
        }
        _replies.Publish();
        if (kept == 0)
            Port.Driver.Release();
        return kept;
    }

    /// <summary>Delivers a reply of the silo that owns the port. <see cref="Publish"/> must follow.</summary>
    public void Deliver(in RxFrame reply, long nowNs) => _replies.TryDeliver(reply, nowNs);

    public void Publish() => _replies.Publish();

    /// <summary>As <see cref="IDriver.PrepareWait"/>, for the programs and the port.</summary>
    public bool PrepareWait() =>
        !_requests.IsPending && _programs.Connections.PrepareWait() && Port.Driver.PrepareWait();

    public void FinishWait()
    {
        Port.Driver.FinishWait();
        _programs.Connections.Withdraw();
        LookAtSockets();
    }

    public void Dispose()
    {
        _programs.Dispose();
        _requests.Dispose();
    }

    private void LookAtSockets()
    {
        if (!_requests.IsPending)
            _programs.Connections.LookAtSockets();
    }
}
