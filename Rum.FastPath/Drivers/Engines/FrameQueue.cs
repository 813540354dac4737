using System.Numerics;
using Rum.FastPath.Drivers.SharedMemory;
using Rum.FastPath.Frames;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Drivers.Engines;

/// <summary>One engine's end of a queue to and from every other: a ring for each pair and direction.</summary>
internal sealed unsafe class FrameQueue : IDisposable
{
    private const int Entries = 256,
        BurstMax = 64;

    private readonly NativeRegion _headers = new(BurstMax * FrameHeader.Size);
    private readonly RingProducer[] _to;
    private readonly RingConsumer[] _from;
    private readonly Doorbell[] _doorbells;
    private readonly int _number,
        _self;

    // A bit for each engine: it has unpublished frames, has sent some that are not taken, or not released.
    private ulong _written,
        _waiting,
        _taken;
    private int _turn;

    public FrameQueue(byte* memory, int number, int self, Doorbell[] doorbells)
    {
        (_number, _self, _doorbells) = (number, self, doorbells);
        (_to, _from) = (new RingProducer[doorbells.Length], new RingConsumer[doorbells.Length]);
        for (int other = 0; other < doorbells.Length; other++)
        {
            if (other == self)
                continue;
            (int low, int high) = (Math.Min(self, other), Math.Max(self, other));
            byte* pair = memory + BytesFor(high) + (low * RingLayout.RegionBytes(Entries));
            _to[other] = new RingProducer(pair, self == low ? 0 : 1, Entries);
            _from[other] = new RingConsumer(pair, self == low ? 1 : 0, Entries) { KeepsRoutes = true };
        }
    }

    /// <summary>Whether frames were announced that have not been received.</summary>
    public bool HasFrames => _waiting != 0;

    /// <summary>The address space of the rings; only those that are used take memory.</summary>
    public static long BytesFor(int engines) => engines * (engines - 1L) / 2 * RingLayout.RegionBytes(Entries);

    public bool HasRoom(int engine) => _to[engine].HasRoom();

    /// <summary>Copies a frame, which shows after <see cref="Publish"/>. False: its ring is full.</summary>
    public bool TryWrite(int engine, in TxFrame frame)
    {
        if (_to[engine].TryWrite(frame) != RingResult.Done)
            return false;
        _written |= 1UL << engine;
        return true;
    }

    public void Publish()
    {
        for (; _written != 0; _written &= _written - 1)
        {
            int engine = BitOperations.TrailingZeroCount(_written);
            _to[engine].Publish();
            _doorbells[engine].Ring(_number, _self);
        }
    }

    /// <summary>As <see cref="IDriver.Receive"/>, from the writers by turns.</summary>
    public int Receive(Span<RxFrame> frames)
    {
        _waiting |= _doorbells[_self].Take(_number);
        int count = 0,
            most = Math.Min(frames.Length, BurstMax);
        while (_waiting != 0 && count < most)
        {
            _turn = (_turn + 1 + BitOperations.TrailingZeroCount(BitOperations.RotateRight(_waiting, _turn + 1))) & 63;
            ref RingConsumer ring = ref _from[_turn];
            ring.Take(frames[count..most], _headers.Start + (count * FrameHeader.Size), null, out int taken, out _);
            count += taken;
            _taken |= 1UL << _turn;
            if (!ring.HasMore)
                _waiting &= ~(1UL << _turn);
        }
        return count;
    }

    public void Release()
    {
        for (; _taken != 0; _taken &= _taken - 1)
            _from[BitOperations.TrailingZeroCount(_taken)].Release();
    }

    public void Dispose() => _headers.Dispose();
}
