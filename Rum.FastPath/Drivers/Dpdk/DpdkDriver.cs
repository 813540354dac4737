using Rum.FastPath.Memory;
using Rum.FastPath.Tracing;

namespace Rum.FastPath.Drivers.Dpdk;

/// <summary>
/// Frames over one DPDK port: raw Ethernet with an EtherType of their own, or in UDP over IPv4. Pages leave from their
/// place where the port's driver copies them out before it returns (vhost, packet sockets), and arrive in the port's
/// own buffers, from which the room above copies them once.
/// </summary>
internal sealed class DpdkDriver : IDriver, IBufferedDriver
{
    /// <summary>Frames per burst; longer bursts take several.</summary>
    public const int BurstMax = 64;

    /// <summary>"dpdk".</summary>
    public const string Name = "dpdk";

    private readonly EthernetFraming _framing;
    private readonly LinkControl _control;
    private readonly DpdkSender _sender;
    private readonly DpdkReceiver _receiver;
    private readonly bool _detaches,
        _borrowsPort;
    private DpdkWaiter? _waiter; // null: the port must be polled
    private int _thread; // that DPDK was told of
    private volatile bool _disposed,
        _hasLeftPort;

    private DpdkDriver(PortGroup group, DpdkOptions options, bool detaches)
    {
        DpdkPort port = group.Ports[0];
        (Port, _detaches) = (port, detaches);
        DpdkPort[] addressed = group.Mode == BondMode.None ? group.Ports[1..] : [];
        _framing = new EthernetFraming(port.Mac, options, addressed.Select(static other => other.Mac));
        StageTrace? trace = options.OpenTrace();
        Link = new DpdkLink(group, options, _framing);
        _control = new LinkControl(port, Link, _framing, options);
        _sender = new DpdkSender(port, Link, _framing, _control, trace, options.CopyAlways);
        _receiver = new DpdkReceiver(port, Link, _framing, _control, trace);
        if (
            options.Wait == DpdkWait.Adaptive
            && group.Ports.All(static one => one.Interrupts || one.KernelSockets.Count > 0)
        )
            _waiter = new DpdkWaiter(Link.Ports, QueueShare.All);
        Traits = new DriverTraits(
            Name,
            _sender.MaxPayload,
            Checksummed: options.Checksum ?? !port.InMemory,
            Reliable: false,
            SendCostsSystemCall: port.KernelBacked,
            UsesLanding: false
        )
        {
            SharesAddresses = true,
        };
    }

    // A further engine's driver of the same port.
    private DpdkDriver(DpdkDriver first, QueueShare queues)
    {
        (Port, Traits, _framing, Link, _control) = (
            first.Port,
            first.Traits,
            first._framing,
            first.Link,
            first._control
        );
        _borrowsPort = true;
        _sender = new DpdkSender(Port, Link, _framing, _control, trace: null, copyAlways: true) { Queues = queues };
        _receiver = new DpdkReceiver(Port, Link, _framing, _control, trace: null) { Queues = queues };
        _waiter = first._waiter is null ? null : new DpdkWaiter(Link.Ports, queues);
    }

    /// <summary>The port; the first one of a bond.</summary>
    public DpdkPort Port { get; }

    internal DpdkLink Link { get; }

    /// <summary>This end's address, as peers say it.</summary>
    public PeerAddress Address => _framing.Address;

    /// <summary>Everybody on the link.</summary>
    public PeerAddress Everybody => _framing.Broadcast;

    /// <summary>Whether many threads take turns with it. Their caches would hold more buffers than it has.</summary>
    internal bool IsMultiplexed { get; set; }

    /// <summary>Whether it is disposed. Any thread.</summary>
    internal bool IsDisposed => _disposed;

    /// <summary>Whether its disposal has ended, so that another may have the port. Any thread.</summary>
    internal bool HasLeftPort => _hasLeftPort;

    /// <inheritdoc/>
    public DriverTraits Traits { get; }

    /// <inheritdoc/>
    public int WaitDescriptor => _waiter?.Descriptor ?? -1;

    /// <inheritdoc/>
    public bool Disconnected => Link.HungUp;

    /// <inheritdoc/>
    public DriverCounters Counters =>
        _receiver.Counters with
        {
            FramesSent = _sender.Counters.FramesSent,
            BytesSent = _sender.Counters.BytesSent,
            BytesCopiedSending = _sender.Counters.BytesCopiedSending,
            SendBackPressure = _sender.Counters.SendBackPressure,
        };

    /// <summary>
    /// Starts a port of the EAL's and drives it; the port is stopped at the end. Throws <see cref="DpdkException"/>.
    /// </summary>
    public static DpdkDriver Open(DpdkPort port, DpdkOptions options) => Open(PortGroup.Of(port), options);

    internal static DpdkDriver Open(PortGroup group, DpdkOptions options) => new(group, options, detaches: false);

    /// <summary>
    /// Attaches a device and drives it; it is taken away at the end. Throws <see cref="DpdkException"/>.
    /// </summary>
    public static DpdkDriver Attach(string device, DpdkOptions options)
    {
        DpdkPort port = DpdkPort.Attach(device);
        try
        {
            return new DpdkDriver(PortGroup.Of(port), options, detaches: true);
        }
        catch
        {
            port.Detach();
            throw;
        }
    }

    /// <inheritdoc/>
    /// <remarks>The first call for a peer starts the search for its path's MTU.</remarks>
    public int MaxPayloadTo(PeerAddress peer) => _sender.PayloadIn(_control.MtuTo(peer));

    /// <inheritdoc/>
    public int Send(ReadOnlySpan<TxFrame> frames) => Enter() ? _sender.Send(frames, null) : 0;

    int IBufferedDriver.Send(ReadOnlySpan<TxFrame> frames, IFrameWriter writer) =>
        Enter() ? _sender.Send(frames, writer) : 0;

    /// <inheritdoc/>
    public int Receive(Span<RxFrame> frames) => Enter() ? _receiver.Receive(frames) : 0;

    /// <inheritdoc/>
    public void Release() => _receiver.Release();

    /// <inheritdoc/>
    public bool PrepareWait()
    {
        if (_disposed)
            return true;
        bool armed = _waiter?.Arm() ?? true;
        Link.CheckPeer();
        return _receiver.IsDrained() && armed;
    }

    /// <inheritdoc/>
    public void FinishWait() => _waiter?.Disarm();

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_disposed)
            return;
        _disposed = true;
        _receiver.Dispose();
        _waiter?.Dispose();
        _waiter = null;
        if (!_borrowsPort)
            Link.Dispose();
        if (_detaches)
            Port.Detach();
        _sender.Dispose();
        _hasLeftPort = true;
    }

    /// <summary>Waits for the link, for ten seconds at most, and announces this end's address on it.</summary>
    internal void JoinLink()
    {
        var early = new RxFrame[BurstMax];
        for (
            long end = Environment.TickCount64 + 10_000;
            !Port.InMemory && !Link.IsUp && Environment.TickCount64 < end;

        )
        {
            // LACP needs the switch's packets.
            _receiver.Receive(early);
            _receiver.Release();
            Thread.Sleep(20);
        }
        _control.Announce();
    }

    /// <summary>
    /// The calling thread, which may be the program's, is done with the driver: DPDK keeps nothing for it, and the
    /// driver's owner registers itself.
    /// </summary>
    internal void HandOver()
    {
        _thread = 0;
        NativeMethods.rum_dpdk_unregister_thread();
    }

    /// <summary>
    /// Divides the queues among engines, and returns the drivers of all but the first. The NIC spreads packets over the
    /// receive queues by RSS (<see cref="FlowSteering"/>). Before anybody waits on this driver.
    /// </summary>
    /// <exception cref="DpdkException">The port has too few.</exception>
    internal IDriver[] Share(int engines)
    {
        if (Port.Queues < engines)
            throw new DpdkException(
                $"port {Port.Name} has {Port.Queues} of the {engines} queues that --threads {engines} needs. Use "
                    + $"--threads {Port.Queues}, or give the device more queues."
            );
        _sender.Queues = _receiver.Queues = new QueueShare(0, engines);
        _waiter?.Dispose();
        _waiter = _waiter is null ? null : new DpdkWaiter(Link.Ports, _receiver.Queues);
        return
        [
            .. Enumerable
                .Range(1, engines - 1)
                .Select(i => CacheLines.Apart(() => new DpdkDriver(this, FlowSteering.QueuesOf(i, engines)))),
        ];
    }

    /// <summary>Whether the port may still be used. A thread that DPDK knows has a cache of buffers.</summary>
    private bool Enter()
    {
        if (!IsMultiplexed && _thread != Environment.CurrentManagedThreadId)
        {
            _thread = Environment.CurrentManagedThreadId;
            _ = NativeMethods.rum_dpdk_register_thread();
        }
        return !_disposed;
    }
}
