using System.Runtime.Intrinsics.X86;
using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Keys;

/// <summary>
/// The one place where frames are sealed: straight into the driver's buffers where it has any. Requests to a peer
/// without a key are held back until the handshake is done. One thread.
/// </summary>
internal sealed unsafe class FrameSealer(
    IDriver driver,
    SealPolicy policy,
    KeyTable table,
    HandshakeInitiator initiator,
    SealDefect defect
) : IFrameWriter, IDisposable
{
    private const int BurstMax = 64,
        CacheLine = 64,
        PrefetchBytes = 16 * CacheLine,
        Stride = FrameHeader.Size + Layout.PageSize;

    // The pieces of so many frames fit one message with segmentation offload.
    private const int PiecesMax = 15 * PieceHeader.Pieces;

    private readonly IBufferedDriver? _buffered = driver as IBufferedDriver;
    private readonly bool _checksummed = driver.Traits.Checksummed;
    private readonly NativeRegion _staging = new(BurstMax * Stride);

    // The burst being sent: its frames, their keys (null: plain), and their places among the caller's frames.
    private readonly TxFrame[] _burst = new TxFrame[BurstMax];
    private readonly FrameKey?[] _keys = new FrameKey?[BurstMax];
    private readonly int[] _places = new int[BurstMax];

    // What the driver is given of that burst, and the frame of the burst that each belongs to.
    private readonly TxFrame[] _datagrams = new TxFrame[BurstMax];
    private readonly int[] _frameOf = new int[BurstMax];
    private HeldFrames? _held;

    public long FramesSent { get; private set; }

    public long BytesSent { get; private set; }

    /// <summary>How many frames have had to wait for a key.</summary>
    public long FramesHeld => _held?.Added ?? 0;

    /// <summary>As <see cref="IDriver.Send"/>. A frame that is offered again gets another packet number.</summary>
    public int Send(ReadOnlySpan<TxFrame> frames, long nowNs)
    {
        if (!frames.IsEmpty)
            Prefetch(frames[0]);
        for (int next = 0; next < frames.Length; )
        {
            int count = 0;
            for (; next < frames.Length && count < BurstMax; next++)
            {
                if (!TryChooseKey(frames[next], nowNs, out _keys[count]))
                    continue;
                _burst[count] = frames[next];
                _places[count++] = next;
            }
            int sent = count == 0 ? 0 : SendBurst(_burst.AsSpan(0, count));
            FramesSent += sent;
            for (int i = 0; i < sent; i++)
                BytesSent += FrameHeader.Size + _burst[i].PayloadLength;
            if (sent < count)
                return _places[sent];
        }
        return frames.Length;
    }

    /// <summary>There is a key now: what waited for it goes, in order.</summary>
    public void SendHeld(PeerAddress to, long nowNs)
    {
        while (_held is not null && _held.TryTake(to, out TxFrame frame))
            Send(new ReadOnlySpan<TxFrame>(in frame), nowNs);
    }

    /// <summary>A sealed copy of a frame; empty where there is no key for its receiver.</summary>
    public byte[] SealCopy(PeerAddress to, ReadOnlySpan<byte> frame, long nowNs)
    {
        if (table.FindPeer(to)?.Key is not { } key || key.IsExpired(nowNs))
            return [];
        byte[] copy = frame.ToArray();
        fixed (byte* start = copy)
        {
            Invariant.Check(copy.Length == FrameHeader.Size + ((FrameHeader*)start)->Length);
            key.Seal((FrameHeader*)start, start + FrameHeader.Size, start + FrameHeader.Size, defect);
        }
        return copy;
    }

    /// <inheritdoc/>
    public void Write(int index, byte* to)
    {
        ref TxFrame frame = ref _burst[index];
        // Not in its place: the hash would wait until the buffer has come out of its last reader's cache.
        FrameHeader header = *(FrameHeader*)frame.Header;
        if (_keys[index] is { } key)
        {
            key.Seal(&header, frame.Payload, to + FrameHeader.Size, defect);
        }
        else
        {
            Buffer.MemoryCopy(frame.Payload, to + FrameHeader.Size, Layout.PageSize, frame.PayloadLength);
            FrameCodec.Seal(&header, frame.Payload, _checksummed);
        }
        *(FrameHeader*)to = header;
    }

    public void Dispose()
    {
        _held?.Dispose();
        _staging.Dispose();
    }

    // A silo's page is in no cache: it begins to come while key and buffer are found.
    private static void Prefetch(in TxFrame frame)
    {
        for (int at = 0; Sse.IsSupported && at < Math.Min(frame.PayloadLength, PrefetchBytes); at += CacheLine)
            Sse.Prefetch0(frame.Payload + at);
    }

    private int SendBurst(ReadOnlySpan<TxFrame> burst)
    {
        if (_buffered is not null)
            return _buffered.Send(burst, this);
        for (int next = 0; next < burst.Length; )
        {
            int count = Stage(burst, ref next),
                sent = driver.Send(_datagrams.AsSpan(0, count));
            if (sent < count)
                return _frameOf[sent];
        }
        return burst.Length;
    }

    // Seals frames back to back, so that the driver can send them as one range. Returns the number of datagrams.
    private int Stage(ReadOnlySpan<TxFrame> burst, ref int next)
    {
        byte* staged = _staging.Start;
        int count = 0;
        for (; next < burst.Length && count < BurstMax; next++)
        {
            ref readonly TxFrame frame = ref burst[next];
            if (_keys[next] is { UsesPieces: true } && frame.PayloadLength > FrameCodec.ShortPayload)
            {
                if (count + PieceHeader.Pieces > PiecesMax)
                    break;
                Write(next, staged + PieceHeader.Size);
                FramePieces.Split(staged, frame.Peer, _datagrams.AsSpan(count));
                _frameOf.AsSpan(count, PieceHeader.Pieces).Fill(next);
                count += PieceHeader.Pieces;
                staged += FramePieces.Bytes;
                continue;
            }
            ref TxFrame datagram = ref _datagrams[count];
            (datagram, _frameOf[count++]) = (frame, next);
            if (_keys[next] is null && !_checksummed)
                continue;
            Write(next, staged);
            datagram.Header = staged;
            datagram.Payload = frame.PayloadLength == 0 ? null : staged + FrameHeader.Size;
            staged += FrameHeader.Size + frame.PayloadLength;
        }
        return count;
    }

    // The key file has been reloaded. The old frame key serves until the handshake with the new key is done.
    private bool IsOutdated(FrameKey key) => key.MadeWith is { } keys && keys != policy.Keys;

    /// <summary>False: the frame waits for a key, or is lost.</summary>
    private bool TryChooseKey(in TxFrame frame, long nowNs, out FrameKey? key)
    {
        key = null;
        SealedPeer? peer = table.FindPeer(frame.Peer);
        if (peer is { IsPlain: true })
            return true;
        if (peer?.Key is { } current && !current.IsExpired(nowNs))
            key = current;
        // The side that only answers leaves new keys to the other.
        bool isRequest = (((FrameHeader*)frame.Header)->Type & FrameType.Answer) == 0;
        SealRule rule = policy.Rule;
        if (isRequest && rule != SealRule.None && (key is null || key.NeedsRenewal(nowNs) || IsOutdated(key)))
            initiator.Initiate(frame.Peer, nowNs);
        if (key is not null || rule != SealRule.Require)
            return true;
        if (isRequest)
            (_held ??= new HeldFrames()).Add(frame);
        return false;
    }
}
