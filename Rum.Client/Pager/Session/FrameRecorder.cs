using Rum.Core;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;

namespace Rum.Pager.Session;

/// <summary>A driver that keeps the frame that it is to send, as it would be on the wire of UDP.</summary>
internal sealed unsafe class FrameRecorder : IDriver
{
    private const int PayloadMax = 256;

    private byte[] _frame = [];

    /// <inheritdoc/>
    public DriverTraits Traits { get; } =
        new("udp", PayloadMax, Checksummed: true, Reliable: false, SendCostsSystemCall: false, UsesLanding: false);

    /// <inheritdoc/>
    public int WaitDescriptor => -1;

    /// <inheritdoc/>
    public DriverCounters Counters => default;

    /// <summary>The frame of a control request.</summary>
    public static byte[] Record(PeerAddress to, uint generation, SessionId session, ReadOnlySpan<byte> request)
    {
        var recorder = new FrameRecorder();
        using var client = new ControlClient(recorder, [to]);
        client.Generation = generation;
        client.Begin(session, request, TimeSpan.Zero);
        return recorder._frame;
    }

    /// <inheritdoc/>
    public int Send(ReadOnlySpan<TxFrame> frames)
    {
        foreach (ref readonly TxFrame frame in frames)
            _frame =
            [
                .. new ReadOnlySpan<byte>(frame.Header, FrameHeader.Size),
                .. new ReadOnlySpan<byte>(frame.Payload, frame.PayloadLength),
            ];
        return frames.Length;
    }

    /// <inheritdoc/>
    public int Receive(Span<RxFrame> frames) => 0;

    /// <inheritdoc/>
    public void Release() { }

    /// <inheritdoc/>
    public bool PrepareWait() => true;

    /// <inheritdoc/>
    public void FinishWait() { }

    /// <inheritdoc/>
    public void Dispose() { }
}
