using System.Buffers;
using Rum.Native;
using Rum.Session;

namespace Rum;

/// <summary>
/// A range of a segment that stays resident until the pin is disposed. <see cref="MemoryManager{T}.Memory"/> may be
/// handed to anything that takes memory, sockets and files included. A span taken from it must not be used after the
/// segment's disposal: that ends the process.
/// </summary>
public sealed class RumPin : MemoryManager<byte>
{
    private const int Disposed = 1 << 30;

    private readonly RumSegment _segment;
    private readonly SegmentCut _cut;
    private readonly nint _address;
    private readonly long _offset;
    private readonly int _length;
    private readonly bool _tried;

    // The handles of Pin, and Disposed. Whoever makes it exactly Disposed releases the pages.
    private int _state;

    internal RumPin(RumSegment segment, SegmentCut cut, nint start, long offset, int length, bool tried) =>
        (_segment, _cut, _address, _offset, _length, _tried) = (
            segment,
            cut,
            start + (nint)offset,
            offset,
            length,
            tried
        );

    /// <summary>Bytes.</summary>
    public int Length => _length;

    /// <inheritdoc/>
    /// <exception cref="ObjectDisposedException">The pin or its segment was disposed, or the range was cut
    /// off.</exception>
    public override Span<byte> GetSpan()
    {
        ObjectDisposedException.ThrowIf(Volatile.Read(ref _state) >= Disposed || _offset + _length > _cut.Kept, this);
        _segment.CheckOpen();
        return NativeMemoryView.Bytes(_address, _length);
    }

    /// <summary>
    /// The address of an element. The pages stay resident until the handle is disposed, even if this is disposed
    /// first, as during a cancelled socket operation.
    /// </summary>
    public override unsafe MemoryHandle Pin(int elementIndex = 0)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)elementIndex, (uint)_length, nameof(elementIndex));
        int state;
        do
        {
            state = Volatile.Read(ref _state);
            _ = GetSpan();
        } while (Interlocked.CompareExchange(ref _state, state + 1, state) != state);
        return new MemoryHandle(NativeMemoryView.Pointer(_address + elementIndex), default, this);
    }

    /// <summary>Ends one <see cref="Pin"/>.</summary>
    public override void Unpin()
    {
        int state;
        do
        {
            state = Volatile.Read(ref _state);
            if ((state & ~Disposed) == 0)
                return;
        } while (Interlocked.CompareExchange(ref _state, state - 1, state) != state);
        if (state - 1 == Disposed)
            _segment.Unpin(_cut, _offset, _length, _tried);
    }

    /// <summary>Ends the pin. May be called again.</summary>
    public void Dispose() => Dispose(true);

    /// <inheritdoc/>
    protected override void Dispose(bool disposing)
    {
        if (Interlocked.Or(ref _state, Disposed) == 0)
            _segment.Unpin(_cut, _offset, _length, _tried);
    }
}
