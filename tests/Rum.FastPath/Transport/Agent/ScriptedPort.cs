using System.Runtime.InteropServices;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;

namespace Rum.Transport.Tests.Agent;

/// <summary>A port that records what it is given to send, and receives what a test puts on its wire.</summary>
internal sealed unsafe class ScriptedPort : IDriver
{
    public const int MaxPayload = 1366;

    public static readonly PeerAddress Silo = new(0, 2, 0),
        Broadcast = new(0, 1, 0);

    private readonly Queue<byte[]> _incoming = [];
    private readonly List<byte[]> _held = [];

    public DriverTraits Traits { get; } = new("scripted", MaxPayload, true, false, false, false);

    /// <summary>Header and payload of each frame sent.</summary>
    public List<byte[]> Sent { get; } = [];

    /// <summary>How many more frames it takes.</summary>
    public int Capacity { get; set; } = int.MaxValue;

    /// <summary>What fits in a frame to any peer.</summary>
    public int PathPayload { get; set; } = MaxPayload;

    public int WaitDescriptor => -1;

    public DriverCounters Counters => default;

    public static ref FrameHeader HeaderOf(byte[] frame) => ref MemoryMarshal.AsRef<FrameHeader>(frame.AsSpan());

    /// <summary>A frame with a payload of that many bytes of one value.</summary>
    public static byte[] Frame(FrameType type, int payload = 0, byte value = 0)
    {
        byte[] frame = new byte[FrameHeader.Size + payload];
        frame.AsSpan(FrameHeader.Size).Fill(value);
        fixed (byte* start = frame)
            FrameCodec.Start((FrameHeader*)start, type);
        HeaderOf(frame).Length = (ushort)payload;
        return frame;
    }

    public static byte[] Copy(byte* header, byte* payload, int length) =>
        [.. new Span<byte>(header, FrameHeader.Size), .. new Span<byte>(payload, length)];

    public static uint ChecksumOf(byte[] frame)
    {
        fixed (byte* start = frame)
            return FrameCodec.Checksum(start, start + FrameHeader.Size, frame.Length - FrameHeader.Size);
    }

    public void Arrive(byte[] frame)
    {
        byte[] pinned = GC.AllocateArray<byte>(frame.Length, pinned: true);
        frame.CopyTo(pinned, 0);
        _incoming.Enqueue(pinned);
    }

    public int MaxPayloadTo(PeerAddress peer) => PathPayload;

    public int Send(ReadOnlySpan<TxFrame> frames)
    {
        int count = Math.Min(frames.Length, Capacity);
        Capacity -= count;
        foreach (TxFrame frame in frames[..count])
        {
            Assert.InRange(frame.PayloadLength, 0, MaxPayload);
            Sent.Add(Copy(frame.Header, frame.Payload, frame.PayloadLength));
        }
        return count;
    }

    public int Receive(Span<RxFrame> frames)
    {
        Assert.Empty(_held);
        while (_held.Count < frames.Length && _incoming.TryDequeue(out byte[]? next))
        {
            var start = (byte*)Marshal.UnsafeAddrOfPinnedArrayElement(next, 0);
            frames[_held.Count] = new RxFrame
            {
                Peer = Silo,
                Header = start,
                Payload = start + FrameHeader.Size,
                PayloadLength = next.Length - FrameHeader.Size,
            };
            _held.Add(next);
        }
        return _held.Count;
    }

    public void Release() => _held.Clear();

    public bool PrepareWait() => _incoming.Count == 0;

    public void FinishWait() { }

    public void Dispose() { }
}
