using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Keys;

/// <summary>
/// Frames that wait for the key that they are to be sealed by. When there are too many the oldest goes: it is sent
/// again by whoever needs it.
/// </summary>
internal sealed unsafe class HeldFrames : IDisposable
{
    private const int Max = 64,
        Stride = FrameHeader.Size + Layout.PageSize;

    private readonly NativeRegion _memory = new(Max * (long)Stride);
    private readonly (PeerAddress To, int Place)[] _frames = new (PeerAddress, int)[Max];

    public HeldFrames()
    {
        for (int i = 0; i < Max; i++)
            _frames[i].Place = i;
    }

    public int Count { get; private set; }

    /// <summary>How many frames have ever been added.</summary>
    public long Added { get; private set; }

    public void Add(in TxFrame frame)
    {
        Added++;
        if (Count == Max)
            Remove(0);
        byte* start = _memory.Start + (_frames[Count].Place * Stride);
        new ReadOnlySpan<byte>(frame.Header, FrameHeader.Size).CopyTo(new Span<byte>(start, FrameHeader.Size));
        new ReadOnlySpan<byte>(frame.Payload, frame.PayloadLength).CopyTo(
            new Span<byte>(start + FrameHeader.Size, frame.PayloadLength)
        );
        _frames[Count++].To = frame.Peer;
    }

    /// <summary>Takes out the oldest frame to somebody, which stays where it is until the next one is added.</summary>
    public bool TryTake(PeerAddress to, out TxFrame frame)
    {
        frame = default;
        for (int i = 0; i < Count; i++)
        {
            if (_frames[i].To != to)
                continue;
            byte* start = _memory.Start + (_frames[i].Place * Stride);
            int length = ((FrameHeader*)start)->Length;
            frame = new TxFrame
            {
                Peer = to,
                Header = start,
                Payload = length == 0 ? null : start + FrameHeader.Size,
                PayloadLength = length,
            };
            Remove(i);
            return true;
        }
        return false;
    }

    public void Dispose() => _memory.Dispose();

    private void Remove(int index)
    {
        int place = _frames[index].Place;
        Array.Copy(_frames, index + 1, _frames, index, --Count - index);
        _frames[Count].Place = place;
    }
}
