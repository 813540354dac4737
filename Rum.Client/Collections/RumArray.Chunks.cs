using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Rum;

// Walks over the whole array.
public sealed partial class RumArray<T>
{
    /// <summary>A view of a range. To work in parallel, give each thread a slice.</summary>
    public RumArray<T> Slice(long index, long count) => new(_segment, OffsetOf(index, count), count);

    /// <summary>
    /// All values in order, in pinned chunks of 1/64 of the cache and at most 1 MiB. The next chunks are fetched
    /// meanwhile. Blocks this thread while pages are absent; the garbage collector runs on.
    /// </summary>
    /// <exception cref="PinBudgetExceededException">Other pins leave no capacity for a chunk.</exception>
    public IEnumerable<RumChunk<T>> Chunks()
    {
        // The pager recognizes consecutive pins as a scan, and fetches ahead of them.
        foreach ((long index, long offset, int bytes) in Steps())
        {
            using RumPin pin = _segment.PinBriefly(offset, bytes);
            yield return new(index, pin);
        }
    }

    /// <summary>As <see cref="Chunks"/>, without blocking a thread.</summary>
    public async IAsyncEnumerable<RumChunk<T>> ChunksAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        foreach ((long index, long offset, int bytes) in Steps())
        {
            using RumPin pin = await _segment.PinBrieflyAsync(offset, bytes, cancellationToken).ConfigureAwait(false);
            yield return new(index, pin);
        }
    }

    /// <summary>As <see cref="Chunks"/>, but a store into a chunk does not compile.</summary>
    public IEnumerable<RumReadOnlyChunk<T>> ReadOnlyChunks() =>
        Chunks().Select(static chunk => new RumReadOnlyChunk<T>(chunk));

    /// <summary>As <see cref="ReadOnlyChunks"/>, without blocking a thread.</summary>
    public IAsyncEnumerable<RumReadOnlyChunk<T>> ReadOnlyChunksAsync(CancellationToken cancellationToken = default) =>
        ChunksAsync(cancellationToken).Select(static chunk => new RumReadOnlyChunk<T>(chunk));

    /// <summary>Enumerates the values, and keeps one chunk pinned meanwhile.</summary>
    public IEnumerator<T> GetEnumerator()
    {
        foreach (RumChunk<T> chunk in Chunks())
            for (int i = 0; i < chunk.Memory.Length; i++)
                yield return chunk.Span[i];
    }

    /// <summary>Sets every value. Blocks as the indexer does.</summary>
    public void Fill(T value)
    {
        T[] values = new T[BufferLength];
        Array.Fill(values, value);
        for (long index = 0; index < Length; index += values.Length)
            _segment.Write(OffsetOf(index, 0), BytesOf(values, Length - index));
    }

    /// <summary>Copies all values to the start of another array, which may overlap. Blocks likewise.</summary>
    /// <exception cref="ArgumentOutOfRangeException">That array is shorter.</exception>
    public void CopyTo(RumArray<T> destination)
    {
        ArgumentNullException.ThrowIfNull(destination);
        long start = destination.OffsetOf(0, Length);
        bool isBackward = destination._segment.Id == _segment.Id && start > _offset;
        T[] values = new T[BufferLength];
        for (long left = Length; left > 0; left -= values.Length)
        {
            long index = isBackward ? Math.Max(left - values.Length, 0) : Length - left;
            _segment.Read(OffsetOf(index, 0), BytesOf(values, left));
            destination._segment.Write(destination.OffsetOf(index, 0), BytesOf(values, left));
        }
    }

    // Below the size of a large object.
    private long BufferLength => Math.Min(Length, Math.Max((64 << 10) / Unsafe.SizeOf<T>(), 1));

    private static Span<byte> BytesOf(T[] values, long most) =>
        MemoryMarshal.AsBytes(values.AsSpan(0, (int)Math.Min(values.Length, most)));

    private IEnumerable<(long Index, long Offset, int Bytes)> Steps()
    {
        long size = Unsafe.SizeOf<T>(),
            step = Math.Max(Math.Min(_segment.CacheBytes / 64, 1 << 20) / size, 1);
        for (long index = 0; index < Length; index += step)
        {
            long count = Math.Min(step, Length - index);
            yield return (index, OffsetOf(index, count), (int)(count * size));
        }
    }
}
