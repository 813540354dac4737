using Rum.Core;
using Rum.SharedMap.Wire;
using static System.Buffers.Binary.BinaryPrimitives;

namespace Rum.Grains.Maps.Store;

/// <summary>
/// An entry in a bucket's page, little-endian:
/// <code>
/// keyLength:2 flags:1 valueLength:4 version:8 [expiresMs:8 deadlineMs:8 slidingMs:8] key (value | firstPage:4...)
/// </code>
/// Times are Unix times. A value that would leave no space for a second entry has pages of its own, and the
/// entry lists the first page of each piece. In format 1 there is one piece.
/// </summary>
internal readonly ref struct Entry(Span<byte> from)
{
    public const int InlineBytesMax = BucketPage.Capacity / 2;

    private const int FixedBytes = 15,
        TimesBytes = 24;
    private const byte HasTimes = 1,
        HasPages = 2,
        Evictable = 4,
        Scattered = 8;

    private readonly Span<byte> _bytes = from;

    public int Bytes => ValueAt + (IsInline ? ValueLength : Shape.Pieces * sizeof(int));

    /// <summary>Its bytes together with the pages of its value.</summary>
    public int Footprint => Bytes + (Shape.Pages * Layout.PageSize);

    public Span<byte> Key => _bytes[KeyAt..ValueAt];

    public int ValueLength => ReadInt32LittleEndian(_bytes[3..]);

    public long Version => ReadInt64LittleEndian(_bytes[7..]);

    public long ExpiresMs => KeyAt == FixedBytes ? long.MaxValue : ReadInt64LittleEndian(_bytes[FixedBytes..]);

    public long DeadlineMs => KeyAt == FixedBytes ? long.MaxValue : ReadInt64LittleEndian(_bytes[(FixedBytes + 8)..]);

    public long SlidingMs => KeyAt == FixedBytes ? 0 : ReadInt64LittleEndian(_bytes[(FixedBytes + 16)..]);

    /// <summary>Whether it was written as a cache entry.</summary>
    public bool IsEvictable => (_bytes[2] & Evictable) != 0;

    public EntryTerms Terms => new(DeadlineMs, SlidingMs, IsEvictable);

    public bool IsInline => (_bytes[2] & HasPages) == 0;

    public Span<byte> InlineValue => _bytes.Slice(ValueAt, ValueLength);

    public ValueShape Shape => IsInline ? default : ValueShape.Of(ValueLength, (_bytes[2] & Scattered) != 0);

    /// <summary>Whether its lengths are in range. A tenant can write anything into its own segments.</summary>
    public bool IsValid =>
        _bytes.Length >= FixedBytes && ValueLength is >= 0 and <= MapLimits.ValueBytesMax && Bytes <= _bytes.Length;

    private int KeyAt => (_bytes[2] & HasTimes) == 0 ? FixedBytes : FixedBytes + TimesBytes;

    private int ValueAt => KeyAt + ReadUInt16LittleEndian(_bytes);

    /// <summary>What a set takes in its bucket.</summary>
    public static int BytesOf(in MapRequest set, EntryTerms terms, ValueShape shape) =>
        FixedBytes
        + (terms.Expires ? TimesBytes : 0)
        + set.Key.Length
        + (shape.Pages == 0 ? set.Value.Length : shape.Pieces * sizeof(int));

    public PageRun PieceAt(int piece) =>
        new(ReadInt32LittleEndian(_bytes[(ValueAt + (piece * sizeof(int)))..]), Shape.PagesOf(piece));

    public void SetPiece(int piece, int firstPage) =>
        WriteInt32LittleEndian(_bytes[(ValueAt + (piece * sizeof(int)))..], firstPage);

    public void Write(in MapRequest set, EntryTerms terms, int[] pieces, long nowMs)
    {
        WriteUInt16LittleEndian(_bytes, (ushort)set.Key.Length);
        _bytes[2] = (byte)(
            (terms.Expires ? HasTimes : 0)
            | (terms.IsEvictable ? Evictable : 0)
            | (pieces.Length > 0 ? HasPages : 0)
            | (pieces.Length > 1 ? Scattered : 0)
        );
        WriteInt32LittleEndian(_bytes[3..], set.Value.Length);
        WriteInt64LittleEndian(_bytes[7..], set.Version);
        if (terms.Expires)
        {
            WriteInt64LittleEndian(_bytes[FixedBytes..], terms.DeadlineMs);
            WriteInt64LittleEndian(_bytes[(FixedBytes + 8)..], terms.DeadlineMs);
            WriteInt64LittleEndian(_bytes[(FixedBytes + 16)..], terms.SlidingMs);
            TrySlide(nowMs);
        }
        set.Key.Span.CopyTo(Key);
        if (IsInline)
            set.Value.Span.CopyTo(InlineValue);
        for (int piece = 0; piece < pieces.Length; piece++)
            SetPiece(piece, pieces[piece]);
    }

    /// <summary>Restarts a sliding expiry. False if nothing has changed.</summary>
    public bool TrySlide(long nowMs)
    {
        if (SlidingMs <= 0)
            return false;
        long before = ExpiresMs;
        WriteInt64LittleEndian(_bytes[FixedBytes..], Math.Min(DeadlineMs, nowMs + SlidingMs));
        return ExpiresMs != before;
    }
}
