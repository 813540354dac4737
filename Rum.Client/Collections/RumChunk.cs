using System.Buffers;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Rum;

/// <summary>
/// Consecutive values of a <see cref="RumArray{T}"/>, in place. They are pinned until the enumeration moves on; then
/// the chunk throws <see cref="ObjectDisposedException"/>. A store to a read-only segment ends the process, so
/// read that with <see cref="RumArray{T}.ReadOnlyChunks"/>.
/// </summary>
/// <typeparam name="T">The array's type of values.</typeparam>
public sealed class RumChunk<T>
    where T : unmanaged
{
    internal RumChunk(long index, RumPin pin) => (Index, Memory) = (index, new Values(pin).Memory);

    /// <summary>The array's index of the first value.</summary>
    public long Index { get; }

    /// <summary>The values, for asynchronous calls.</summary>
    public Memory<T> Memory { get; }

    /// <summary>The values.</summary>
    public Span<T> Span => Memory.Span;

    private sealed class Values(RumPin pin) : MemoryManager<T>
    {
        public override Span<T> GetSpan() => MemoryMarshal.Cast<byte, T>(pin.GetSpan());

        public override MemoryHandle Pin(int elementIndex = 0) => pin.Pin(checked(elementIndex * Unsafe.SizeOf<T>()));

        public override void Unpin() => pin.Unpin();

        protected override void Dispose(bool disposing) => pin.Dispose();
    }
}
