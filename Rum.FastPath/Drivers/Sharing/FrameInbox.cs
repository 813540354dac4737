using Rum.Core;
using Rum.FastPath.Frames;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Drivers.Sharing;

/// <summary>
/// Copies of the frames for one user of a <see cref="PortMultiplexer"/>, whose lock guards it. The buffer that was
/// freed last is used next, so most of them never take memory.
/// </summary>
internal sealed unsafe class FrameInbox : IDisposable
{
    internal const int Capacity = 2048;

    private const int BufferBytes = FrameHeader.Size + Layout.PageSize;

    private readonly NativeRegion _memory = new(Capacity * BufferBytes);
    private readonly Stack<int> _free = new(Enumerable.Range(0, Capacity).Reverse());
    private readonly (PeerAddress Peer, int Bytes)[] _frames = new (PeerAddress, int)[Capacity];
    private readonly Queue<int> _ready = new(Capacity);
    private readonly List<int> _taken = new(MultiplexedDriver.BurstMax);
    private readonly WakeEvent _wake = new();
    private bool _isWoken;

    /// <summary>Readable when a frame has come during a sleep.</summary>
    public int Descriptor => _wake.Descriptor;

    public bool IsEmpty => _ready.Count == 0;

    /// <summary>Only its user changes it.</summary>
    public bool Sleeps { get; private set; }

    /// <summary>Frames that came while it was full.</summary>
    public long Dropped { get; private set; }

    public void Put(in RxFrame frame)
    {
        if (!_free.TryPop(out int index))
        {
            Dropped++;
            return;
        }
        byte* header = HeaderOf(index);
        *(FrameHeader*)header = *(FrameHeader*)frame.Header;
        Buffer.MemoryCopy(frame.Payload, header + FrameHeader.Size, Layout.PageSize, frame.PayloadLength);
        _frames[index] = (frame.Peer, frame.PayloadLength);
        _ready.Enqueue(index);
        Wake();
    }

    /// <summary>The frames stay valid until the next call.</summary>
    public int Take(Span<RxFrame> frames)
    {
        foreach (int index in _taken)
            _free.Push(index);
        _taken.Clear();
        while (_taken.Count < Math.Min(frames.Length, MultiplexedDriver.BurstMax) && _ready.TryDequeue(out int index))
        {
            ref RxFrame frame = ref frames[_taken.Count];
            (frame.Peer, frame.PayloadLength) = _frames[index];
            frame.Header = HeaderOf(index);
            frame.Payload = frame.PayloadLength == 0 ? null : frame.Header + FrameHeader.Size;
            _taken.Add(index);
        }
        return _taken.Count;
    }

    public bool TrySleep() => IsEmpty && (Sleeps = true);

    public void Wake()
    {
        if (!Sleeps || _isWoken)
            return;
        _isWoken = true;
        _wake.Set();
    }

    public void EndSleep()
    {
        if (_isWoken)
            _wake.Clear();
        Sleeps = _isWoken = false;
    }

    public void Dispose()
    {
        _memory.Dispose();
        _wake.Dispose();
    }

    private byte* HeaderOf(int index) => _memory.Start + (index * BufferBytes);
}
