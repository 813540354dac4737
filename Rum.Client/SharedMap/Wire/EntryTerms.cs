using static System.Buffers.Binary.BinaryPrimitives;

namespace Rum.SharedMap.Wire;

/// <summary>How long an entry is kept, little-endian: <c>deadlineMs:8 slidingMs:8 evictable:1</c>.</summary>
/// <param name="DeadlineMs">A Unix time; <see cref="long.MaxValue"/> for none.</param>
/// <param name="SlidingMs">0 for none.</param>
/// <param name="IsEvictable">Whether it is a cache entry.</param>
internal readonly record struct EntryTerms(long DeadlineMs, long SlidingMs, bool IsEvictable)
{
    public const int Bytes = 17;

    public bool Expires => DeadlineMs != long.MaxValue || SlidingMs != 0;

    public static EntryTerms Read(ReadOnlySpan<byte> from) =>
        new(ReadInt64LittleEndian(from), ReadInt64LittleEndian(from[8..]), from[16] != 0);

    public void WriteTo(Span<byte> to)
    {
        WriteInt64LittleEndian(to, DeadlineMs);
        WriteInt64LittleEndian(to[8..], SlidingMs);
        to[16] = (byte)(IsEvictable ? 1 : 0);
    }
}
