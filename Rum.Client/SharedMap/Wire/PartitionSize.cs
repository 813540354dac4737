using static System.Buffers.Binary.BinaryPrimitives;

namespace Rum.SharedMap.Wire;

/// <summary>What a partition holds, little-endian: <c>entries:8 bytes:8 durableBytes:8</c>.</summary>
/// <param name="Entries">Its keys.</param>
/// <param name="Bytes">The size of its segment; 0 if it does not exist.</param>
/// <param name="DurableBytes">What the entries take that are never evicted.</param>
internal readonly record struct PartitionSize(long Entries, long Bytes, long DurableBytes)
{
    public static PartitionSize Read(ReadOnlySpan<byte> from) =>
        from.IsEmpty
            ? default
            : new(ReadInt64LittleEndian(from), ReadInt64LittleEndian(from[8..]), ReadInt64LittleEndian(from[16..]));

    public byte[] Encode()
    {
        byte[] to = new byte[3 * sizeof(long)];
        WriteInt64LittleEndian(to, Entries);
        WriteInt64LittleEndian(to.AsSpan(8), Bytes);
        WriteInt64LittleEndian(to.AsSpan(16), DurableBytes);
        return to;
    }
}
