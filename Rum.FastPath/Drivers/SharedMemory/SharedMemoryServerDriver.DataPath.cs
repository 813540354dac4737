using Rum.Core;
using Rum.FastPath.Frames;
using Rum.FastPath.Linux;

namespace Rum.FastPath.Drivers.SharedMemory;

// The data path.
internal sealed unsafe partial class SharedMemoryServerDriver
{
    private DriverCounters _counters;
    private int _receives;
    private int _turn;
    private bool _held;

    /// <inheritdoc/>
    public DriverTraits Traits { get; } = SharedMemoryTraits.Value;

    /// <inheritdoc/>
    public DriverCounters Counters => _counters;

    /// <inheritdoc/>
    public int WaitDescriptor => _connections.WaitDescriptor;

    /// <inheritdoc/>
    public bool Serves(PeerAddress peer) => _connections.Find(peer) is not null;

    /// <inheritdoc/>
    public int Send(ReadOnlySpan<TxFrame> frames)
    {
        SharedMemoryConnection? current = null;
        int taken = 0;
        for (; taken < frames.Length; taken++)
        {
            ref readonly TxFrame frame = ref frames[taken];
            Invariant.Check((uint)frame.PayloadLength <= RingLayout.PayloadMax);
            if (current is null || current.Address != frame.Peer)
            {
                Publish(current);
                current = _connections.Find(frame.Peer);
            }

            if (current is not null && !TryPut(current, frame))
                break;
            _counters.BytesSent += FrameHeader.Size + frame.PayloadLength;
        }

        Publish(current);
        _counters.FramesSent += taken;
        if (taken < frames.Length)
            _counters.SendBackPressure++;
        return taken;
    }

    /// <inheritdoc/>
    public int Receive(Span<RxFrame> frames)
    {
        Invariant.Check(!_held);
        if (++_receives >= ReceivesPerLook)
        {
            _receives = 0;
            _connections.LookAtSockets();
        }

        int received = 0,
            most = Math.Min(frames.Length, BurstMax);
        ReadOnlySpan<SharedMemoryConnection> active = _connections.Active;
        // Each receive begins with the next client, so that a busy one can't starve the others.
        if (++_turn >= active.Length)
            _turn = 0;
        for (int i = 0, position = _turn; i < active.Length && received < most; i++)
        {
            SharedMemoryConnection connection = active[position];
            if (++position == active.Length)
                position = 0;
            if (connection.Broken)
                continue;
            RingResult result = connection.In.Take(
                frames[received..most],
                _headers + received * FrameHeader.Size,
                connection.Address,
                out int count,
                out long bytes
            );
            received += count;
            _counters.BytesReceived += bytes;
            if (result == RingResult.Violated)
                Violate(connection);
        }

        _counters.FramesReceived += received;
        _held = received > 0;
        return received;
    }

    /// <inheritdoc/>
    public void Release()
    {
        if (!_held)
            return;
        _held = false;
        foreach (SharedMemoryConnection connection in _connections.Active)
            connection.In.Release();
    }

    /// <inheritdoc/>
    public bool PrepareWait() => _connections.PrepareWait();

    /// <inheritdoc/>
    public void FinishWait()
    {
        _connections.Withdraw();
        if (_held)
            return; // Rings may not be unmapped now; the next look is soon enough.
        _receives = 0;
        _connections.LookAtSockets();
    }

    private static void Publish(SharedMemoryConnection? connection)
    {
        if (connection is not null && connection.Out.Publish())
            connection.Wake();
    }

    /// <summary>False: the ring is full, try later. True: written, or lost because the client is at fault.</summary>
    private bool TryPut(SharedMemoryConnection connection, in TxFrame frame)
    {
        switch (connection.Out.TryWrite(frame))
        {
            case RingResult.Done:
                connection.FullSinceNs = 0;
                return true;
            case RingResult.Violated:
                Violate(connection);
                return true;
            default:
                // Shown and woken before the full ring is blamed on the client.
                Publish(connection);
                long now = MonotonicClock.NowNs;
                if (connection.FullSinceNs == 0)
                    connection.FullSinceNs = now;
                if (now - connection.FullSinceNs < _options.StallNs)
                    return false;
                _connections.Counters.FramesStalled++;
                return true;
        }
    }

    private void Violate(SharedMemoryConnection connection)
    {
        if (_connections.Violate(connection))
            _counters.FramesDropped++;
    }
}
