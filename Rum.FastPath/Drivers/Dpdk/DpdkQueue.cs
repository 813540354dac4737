namespace Rum.FastPath.Drivers.Dpdk;

/// <summary>A send queue of a port, for an engine that does not drive the port. It receives nothing.</summary>
internal sealed class DpdkQueue(DpdkSender sender, LinkControl control, DriverTraits traits) : IDriver, IBufferedDriver
{
    // Never set: frames for this engine come through its links.
    private readonly Memory.WakeEvent _idle = new();
    private bool _isRegistered;

    public DriverTraits Traits => traits;

    public int WaitDescriptor => _idle.Descriptor;

    public DriverCounters Counters => sender.Counters;

    public int MaxPayloadTo(PeerAddress peer) => sender.PayloadIn(control.KnownMtuTo(peer));

    public int Send(ReadOnlySpan<TxFrame> frames) => Registered().Send(frames, null);

    int IBufferedDriver.Send(ReadOnlySpan<TxFrame> frames, IFrameWriter writer) => Registered().Send(frames, writer);

    public int Receive(Span<RxFrame> frames) => 0;

    public void Release() { }

    public bool PrepareWait() => true;

    public void FinishWait() { }

    public void Dispose()
    {
        if (_idle.Descriptor < 0)
            return;
        _idle.Dispose();
        sender.Dispose();
    }

    // A thread that DPDK knows has a cache of buffers.
    private DpdkSender Registered()
    {
        if (!_isRegistered)
            _ = NativeMethods.rum_dpdk_register_thread();
        _isRegistered = true;
        return sender;
    }
}
