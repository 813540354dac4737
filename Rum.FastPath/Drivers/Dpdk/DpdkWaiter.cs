using Rum.FastPath.Linux;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Drivers.Dpdk;

/// <summary>
/// What a driver's owner blocks on is one epoll descriptor, the same for the driver's life: in it are the queues'
/// interrupts (which change whenever a vhost peer comes back) or the kernel's sockets, and an event that says that the
/// link has changed.
/// </summary>
internal sealed unsafe class DpdkWaiter : IDisposable
{
    private readonly DpdkPort _port;
    private readonly QueueShare _queues;
    private readonly FileDescriptor _epoll = new(
        Polling.epoll_create1(Polling.EPOLL_CLOEXEC),
        nameof(Polling.epoll_create1)
    );
    private readonly WakeEvent _linkEvent = new();
    private int[] _watched = [];

    public DpdkWaiter(DpdkPort port, QueueShare queues)
    {
        (_port, _queues) = (port, queues);
        Watch(_linkEvent.Descriptor);
        _ = NativeMethods.rum_dpdk_watch_link(port.Id, _linkEvent.Descriptor);
        WatchQueues();
    }

    public int Descriptor => _epoll.Value;

    /// <summary>
    /// What arrives from now on makes the descriptor readable; the caller polls once more afterwards. False: a NIC has
    /// refused, and must be polled.
    /// </summary>
    public bool Arm()
    {
        // Invariant: cleared before interrupts are enabled.
        if (_linkEvent.Clear())
            WatchQueues();
        ClearEdges();
        bool armed = true;
        for (int queue = _queues.First; queue < _port.Queues && _port.Interrupts; queue += _queues.Step)
            armed &= _port.TrySetInterrupt(queue, enabled: true);
        // A vhost port refuses while it has no peer, whose arrival is an event of the link.
        return armed || _port.InMemory;
    }

    public void Disarm()
    {
        for (int queue = _queues.First; queue < _port.Queues && _port.Interrupts; queue += _queues.Step)
            _ = _port.TrySetInterrupt(queue, enabled: false);
    }

    public void Dispose()
    {
        NativeMethods.rum_dpdk_unwatch_link(_port.Id, _linkEvent.Descriptor);
        _epoll.Dispose();
        _linkEvent.Dispose();
    }

    private void WatchQueues()
    {
        foreach (int old in _watched)
            _ = Polling.epoll_ctl(_epoll.Value, Polling.EPOLL_CTL_DEL, old, null);
        var now = _port.KernelSockets.Where((_, queue) => queue % _queues.Step == _queues.First).ToList();
        for (int queue = _queues.First; queue < _port.Queues && _port.Interrupts; queue += _queues.Step)
        {
            int descriptor = NativeMethods.rum_dpdk_interrupt_descriptor(_port.Id, (ushort)queue);
            if (descriptor >= 0)
                now.Add(descriptor);
        }
        foreach (int descriptor in now)
            Watch(descriptor);
        _watched = [.. now];
    }

    // By edges: what is behind an interrupt's descriptor may itself be an epoll descriptor (vhost's is) that nobody but
    // DPDK can make unreadable.
    private void Watch(int descriptor)
    {
        var interest = new epoll_event { events = Polling.EPOLLIN | Polling.EPOLLET, data = (ulong)descriptor };
        _ = Polling.epoll_ctl(_epoll.Value, Polling.EPOLL_CTL_ADD, descriptor, &interest);
    }

    private void ClearEdges()
    {
        const int Most = 8;
        epoll_event* seen = stackalloc epoll_event[Most];
        while (Polling.epoll_wait(_epoll.Value, seen, Most, 0) == Most) { }
    }
}
