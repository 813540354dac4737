using System.Buffers;

namespace Rum.KeyValue.Network;

/// <summary>Bytes that wait, in their order. An empty one holds no memory. Its owner bounds it.</summary>
internal sealed class ByteQueue
{
    private const int ChunkBytes = 1 << 16;

    private readonly Queue<byte[]> _chunks = new();
    private byte[] _last = [];
    private int _start,
        _end;

    public long Length { get; private set; }

    /// <summary>Some of the oldest bytes; at least one if there are any.</summary>
    public ReadOnlySpan<byte> First =>
        Length == 0 ? [] : _chunks.Peek().AsSpan(_start, (int)Math.Min(Length, ChunkBytes - _start));

    public void Add(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            if (Length == 0 || _end == ChunkBytes)
            {
                _chunks.Enqueue(_last = ArrayPool<byte>.Shared.Rent(ChunkBytes));
                _end = 0;
            }
            int count = Math.Min(bytes.Length, ChunkBytes - _end);
            bytes[..count].CopyTo(_last.AsSpan(_end));
            bytes = bytes[count..];
            _end += count;
            Length += count;
        }
    }

    /// <summary>Removes a part of <see cref="First"/>, at least one byte.</summary>
    public void Remove(int count)
    {
        Length -= count;
        _start += count;
        if (Length > 0 && _start < ChunkBytes)
            return;
        ArrayPool<byte>.Shared.Return(_chunks.Dequeue());
        _start = 0;
        if (Length == 0)
            _last = [];
    }
}
