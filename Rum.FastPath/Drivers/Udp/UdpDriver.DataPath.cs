using Rum.Core;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Drivers.Udp;

public sealed partial class UdpDriver
{
    private DriverCounters _counters;
    private bool _held;

    /// <inheritdoc/>
    public DriverTraits Traits { get; }

    /// <inheritdoc/>
    public DriverCounters Counters => _counters;

    /// <inheritdoc/>
    public int WaitDescriptor => _fd;

    /// <summary>Messages that held several frames.</summary>
    internal long SegmentedMessages => _sender.SegmentedMessages;

    /// <inheritdoc/>
    /// <remarks>The socket's readiness is a level, so nothing can be missed between this and the wait.</remarks>
    public bool PrepareWait() => !_receiver.HasFrames;

    /// <inheritdoc/>
    public void FinishWait() { }

    /// <inheritdoc/>
    public int MaxPayloadTo(PeerAddress peer) =>
        _said ? _maxPayload : Math.Min(_routes.MaxPayload(peer), UdpPath.MaxPayloadAllowed);

    /// <inheritdoc/>
    public int Send(ReadOnlySpan<TxFrame> frames)
    {
        int taken = _sender.Send(frames);
        foreach (ref readonly TxFrame frame in frames[..taken])
            _counters.BytesSent += FrameHeader.Size + frame.PayloadLength;
        _counters.FramesSent += taken;
        if (taken < frames.Length)
            _counters.SendBackPressure++;
        return taken;
    }

    /// <inheritdoc/>
    public int Receive(Span<RxFrame> frames)
    {
        Invariant.Check(!_held);
        int received = _receiver.Receive(frames, ref _counters);
        _held = received > 0;
        return received;
    }

    /// <inheritdoc/>
    public void Release() => _held = false;
}
