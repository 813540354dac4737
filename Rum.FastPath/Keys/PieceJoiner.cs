using System.Numerics;
using System.Runtime.CompilerServices;
using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Keys;

/// <summary>
/// Joins <see cref="FramePieces"/>, in any order. Nothing is verified before the frame is opened, so only pieces that
/// name a known key get a buffer. A frame that lacks a piece is lost, and its buffer is reused last.
/// </summary>
internal sealed unsafe class PieceJoiner(KeyTable table) : IDisposable
{
    private const int Buffers = 64,
        BufferBytes = PieceHeader.Pieces * PieceHeader.Bytes,
        FrontBytes = FrameHeader.Size - PieceHeader.Size,
        AllPieces = (1 << PieceHeader.Pieces) - 1;

    private readonly NativeRegion _memory = new(Buffers * BufferBytes);
    private readonly (ulong Frame, long Serial, int Pieces)[] _buffers = new (ulong, long, int)[Buffers];

    // A bit for each buffer: those of unfinished frames, and those that the driver's user has.
    private ulong _open,
        _lent;
    private long _serial;
    private int _last;

    /// <summary>
    /// Replaces pieces by the frames that they complete, and returns how many frames there are then. Those of the last
    /// call end. A piece under an unknown key stays, to be refused like a frame.
    /// </summary>
    public int Join(Span<RxFrame> frames)
    {
        _lent = 0;
        int kept = 0;
        for (int i = 0; i < frames.Length; i++)
        {
            var piece = (PieceHeader*)frames[i].Header;
            int buffer =
                piece->IsPiece
                && piece->Index < PieceHeader.Pieces
                && frames[i].PayloadLength == PieceHeader.DriverPayload
                    ? BufferFor(piece)
                    : -1;
            // Each landing buffer stays with the frame that may have filled it.
            if (buffer < 0 && kept++ != i)
                (frames[kept - 1], frames[i]) = (frames[i], frames[kept - 1]);
            else if (buffer >= 0 && Add(buffer, frames[i]))
                Lend(buffer, frames[i].Peer, ref frames[kept++]);
        }
        return kept;
    }

    public void Dispose() => _memory.Dispose();

    private byte* StartOf(int buffer) => _memory.Start + (buffer * BufferBytes);

    private int BufferFor(PieceHeader* piece)
    {
        ulong frame = (ulong)piece->KeyId << 32 | piece->PacketNumber;
        if (_buffers[_last].Frame == frame && (_open >> _last & 1) != 0)
            return _last;
        int oldest = -1;
        for (ulong left = _open; left != 0; left &= left - 1)
        {
            int buffer = BitOperations.TrailingZeroCount(left);
            if (_buffers[buffer].Frame == frame)
                return _last = buffer;
            if (oldest < 0 || _buffers[buffer].Serial < _buffers[oldest].Serial)
                oldest = buffer;
        }
        int chosen = ~(_open | _lent) is not 0 and var free ? BitOperations.TrailingZeroCount(free) : oldest;
        if (chosen < 0 || table.FindKey(piece->KeyId) is null)
            return -1;
        (_buffers[chosen], _open) = ((frame, ++_serial, 0), _open | 1UL << chosen);
        return _last = chosen;
    }

    // Returns whether the frame is whole.
    private bool Add(int buffer, in RxFrame piece)
    {
        int index = ((PieceHeader*)piece.Header)->Index;
        byte* to = StartOf(buffer) + (index * PieceHeader.Bytes);
        Unsafe.CopyBlockUnaligned(to, piece.Header + PieceHeader.Size, FrontBytes);
        Buffer.MemoryCopy(piece.Payload, to + FrontBytes, PieceHeader.DriverPayload, PieceHeader.DriverPayload);
        return (_buffers[buffer].Pieces |= 1 << index) == AllPieces;
    }

    private void Lend(int buffer, PeerAddress peer, ref RxFrame frame)
    {
        (_open, _lent) = (_open & ~(1UL << buffer), _lent | 1UL << buffer);
        frame.Peer = peer;
        frame.Header = StartOf(buffer);
        frame.PayloadLength = Math.Min((int)((FrameHeader*)frame.Header)->Length, Layout.PageSize);
        frame.Payload = frame.PayloadLength == 0 ? null : frame.Header + FrameHeader.Size;
    }
}
