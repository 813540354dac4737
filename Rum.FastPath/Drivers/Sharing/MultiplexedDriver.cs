using Rum.FastPath.Frames;
using Rum.FastPath.Linux;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Drivers.Sharing;

/// <summary>One thread's share of a <see cref="PortMultiplexer"/>.</summary>
internal sealed unsafe class MultiplexedDriver : IDriver, IKeyNumberRange
{
    internal const int BurstMax = 64;

    private readonly NativeRegion _headers = new(BurstMax * FrameHeader.Size);
    private readonly TxFrame[] _labelled = new TxFrame[BurstMax];
    private readonly PortMultiplexer _multiplexer;
    private readonly IDriver _port;
    private readonly FileDescriptor? _epoll;
    private DriverCounters _counters;
    private bool _disposed;

    internal MultiplexedDriver(PortMultiplexer multiplexer, IDriver port, int tag)
    {
        (_multiplexer, _port, Tag) = (multiplexer, port, tag);
        // A tag changes the checksum, so it is computed here. Tags are not found in pieces of frames.
        Traits = port.Traits with
        {
            Checksummed = tag < 0 && port.Traits.Checksummed,
            SharesAddresses = true,
            CarriesPieces = false,
        };
        _epoll = port.WaitDescriptor < 0 ? null : Polling.WatchAll([port.WaitDescriptor, Inbox.Descriptor]);
    }

    /// <summary>The <see cref="AgentTag"/> of its requests; -1 for the owner, whose requests have none.</summary>
    public int Tag { get; }

    public FrameInbox Inbox { get; } = new();

    public DriverTraits Traits { get; }

    public int WaitDescriptor => _epoll?.Value ?? -1;

    public DriverCounters Counters => _counters with { FramesDropped = _counters.FramesDropped + Inbox.Dropped };

    public bool Disconnected => _multiplexer.Disconnected;

    public uint Fit(uint number) => Tag < 0 ? AgentTag.ForSilo(number) : AgentTag.PutInto(number, Tag);

    public int MaxPayloadTo(PeerAddress peer) => _port.MaxPayloadTo(peer);

    public int Send(ReadOnlySpan<TxFrame> frames)
    {
        int sent = 0;
        for (int end = 0; sent == end && sent < frames.Length; )
        {
            end = Math.Min(sent + BurstMax, frames.Length);
            sent += _multiplexer.Send(Tag < 0 ? frames[sent..end] : Label(frames[sent..end]));
        }
        foreach (ref readonly TxFrame frame in frames[..sent])
            _counters.BytesSent += FrameHeader.Size + frame.PayloadLength;
        _counters.FramesSent += sent;
        _counters.SendBackPressure += sent < frames.Length ? 1 : 0;
        return sent;
    }

    public int Receive(Span<RxFrame> frames)
    {
        int count = _multiplexer.Receive(Inbox, frames),
            kept = 0;
        foreach (ref readonly RxFrame frame in frames[..count])
        {
            if (Tag >= 0 && !AgentTag.TryUnlabel(frame, _port.Traits.Checksummed))
                continue;
            _counters.BytesReceived += FrameHeader.Size + frame.PayloadLength;
            _counters.BytesCopiedReceiving += frame.PayloadLength;
            ref RxFrame to = ref frames[kept++];
            (to.Peer, to.PayloadLength) = (frame.Peer, frame.PayloadLength);
            to.Header = frame.Header;
            to.Payload = frame.Payload;
        }
        _counters.FramesReceived += kept;
        _counters.FramesDropped += count - kept;
        return kept;
    }

    // The next receive frees the buffers, which saves taking the lock.
    public void Release() { }

    public bool PrepareWait() => _multiplexer.PrepareWait(Inbox);

    public void FinishWait() => _multiplexer.FinishWait(Inbox);

    public void Dispose()
    {
        if (_disposed)
            return;
        _disposed = true;
        _multiplexer.Leave(this);
        _epoll?.Dispose();
        Inbox.Dispose();
        _headers.Dispose();
    }

    private ReadOnlySpan<TxFrame> Label(ReadOnlySpan<TxFrame> frames)
    {
        for (int i = 0; i < frames.Length; i++)
        {
            FrameHeader* header = (FrameHeader*)_headers.Start + i;
            *header = *(FrameHeader*)frames[i].Header;
            _labelled[i] = frames[i] with { Header = (byte*)header };
            AgentTag.Label(header, frames[i].Payload, Tag, _port.Traits.Checksummed);
        }
        return _labelled.AsSpan(0, frames.Length);
    }
}
