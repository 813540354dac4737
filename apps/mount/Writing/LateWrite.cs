namespace Rum.Mount;

/// <summary>Bytes that go to the silos after their program has been answered. The default has none.</summary>
/// <param name="buffer">The buffer that has them, unless they are still in their request.</param>
internal readonly ref struct LateWrite(long offset, ReadOnlySpan<byte> bytes, byte[]? buffer)
{
    public long Offset => offset;

    public ReadOnlySpan<byte> Bytes { get; } = bytes;

    public byte[]? Buffer => buffer;
}
