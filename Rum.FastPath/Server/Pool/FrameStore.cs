using Rum.Core;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Server.Pool;

/// <summary>
/// The frames that hold a pool's pages: which are free, lent to drivers, or kept until a driver has sent them.
/// </summary>
internal sealed unsafe class FrameStore : IDisposable
{
    private readonly FrameArena _arena;
    private readonly NativeRegion _limboMemory;
    private readonly uint* _limbo;
    private readonly int _reserveFrames;
    private long _limboCount;
    private int _lent;
    private bool _holdFrames;

    public FrameStore(FrameArena arena, int reserveFrames)
    {
        (_arena, _reserveFrames) = (arena, reserveFrames);
        _limboMemory = new NativeRegion(arena.Frames * sizeof(uint));
        _limbo = (uint*)_limboMemory.Start;
    }

    /// <summary>Whether frames are filled with zeros as they fall free.</summary>
    public bool Clears { get; private set; }

    /// <summary>
    /// While set, frames that fall free are kept as they are, because a driver may still hold a pointer to them.
    /// Cleared: they are free.
    /// </summary>
    public bool Holds
    {
        get => _holdFrames;
        set
        {
            _holdFrames = value;
            if (value)
                return;
            while (_limboCount > 0)
                Free(_limbo[--_limboCount]);
        }
    }

    /// <summary>Frames that are only kept because of <see cref="Holds"/>.</summary>
    public long Held => _limboCount;

    /// <summary>Frames that hold nothing: those lent to drivers are as good as free.</summary>
    public long Available => _arena.Free + _lent;

    /// <summary>The most frames that a driver may be lent: a small part of the reserve.</summary>
    public int LentMax => _reserveFrames / 16;

    public bool OnlyReserveLeft => Available <= _reserveFrames;

    /// <summary>A frame to fill, or 0 when there is none.</summary>
    public uint Take() => _arena.Allocate();

    public void ClearFromNowOn() => Clears = true;

    /// <summary>A frame for a driver to receive into, or 0. It counts as free until <see cref="TakeBack"/>.</summary>
    public uint Lend()
    {
        // However many ports borrow, most of the reserve stays.
        uint frame = _lent >= _reserveFrames / 4 ? 0 : _arena.Allocate();
        if (frame != 0)
            _lent++;
        return frame;
    }

    /// <summary>Ends a loan: the frame is free again, or what landed in it is the caller's.</summary>
    public void TakeBack(uint frame, bool unused)
    {
        _lent--;
        if (unused)
            Free(frame);
    }

    public uint FrameAt(byte* address) => _arena.FrameAt(address);

    public byte* Address(uint frame) => _arena.Address(frame);

    public void Return(uint frame)
    {
        if (_holdFrames)
            _limbo[_limboCount++] = frame;
        else
            Free(frame);
    }

    /// <summary>Nothing of a tenant's pages stays where others can map them.</summary>
    public void Free(uint frame)
    {
        if (Clears)
            new Span<byte>(_arena.Address(frame), Layout.PageSize).Clear();
        _arena.Release(frame);
    }

    public void Dispose() => _limboMemory.Dispose();
}
