using Rum.Core;
using Rum.SharedMap.Wire;
using static System.Buffers.Binary.BinaryPrimitives;

namespace Rum.Grains.Maps.Store;

/// <summary>
/// An entry in a bucket's page, little-endian:
/// <code>
/// keyLength:2 flags:1 valueLength:4 version:8 [expiresMs:8 deadlineMs:8 slidingMs:8] key (value | firstPage:4)
/// </code>
/// Times are Unix times. A value that would leave no space for a second entry is stored in consecutive pages.
/// </summary>
internal readonly ref struct Entry(Span<byte> from)
{
    private const int InlineBytesMax = BucketPage.Capacity / 2;
    private const int FixedBytes = 15,
        TimesBytes = 24;
    private const byte HasTimes = 1,
        HasPages = 2;

    private readonly Span<byte> _bytes = from;

    public int Bytes => ValueAt + (IsInline ? ValueLength : sizeof(int));

    public Span<byte> Key => _bytes[KeyAt..ValueAt];

    public int ValueLength => ReadInt32LittleEndian(_bytes[3..]);

    public long Version => ReadInt64LittleEndian(_bytes[7..]);

    public long ExpiresMs => KeyAt == FixedBytes ? long.MaxValue : ReadInt64LittleEndian(_bytes[FixedBytes..]);

    public bool IsInline => (_bytes[2] & HasPages) == 0;

    public Span<byte> InlineValue => _bytes.Slice(ValueAt, ValueLength);

    /// <summary>The pages of its value; none if that is inline.</summary>
    public PageRun Run =>
        IsInline ? default : new(ReadInt32LittleEndian(_bytes[ValueAt..]), (int)Layout.PagesFor(ValueLength));

    /// <summary>Whether its lengths are in range. A tenant can write anything into its own segments.</summary>
    public bool IsValid =>
        _bytes.Length >= FixedBytes && ValueLength is >= 0 and <= MapLimits.ValueBytesMax && Bytes <= _bytes.Length;

    private int KeyAt => (_bytes[2] & HasTimes) == 0 ? FixedBytes : FixedBytes + TimesBytes;

    private int ValueAt => KeyAt + ReadUInt16LittleEndian(_bytes);

    /// <summary>What a set takes: bytes in its bucket, and pages for its value.</summary>
    public static (int Bytes, int Pages) SizeOf(in MapRequest set)
    {
        int head = FixedBytes + (Expires(set) ? TimesBytes : 0) + set.Key.Length;
        return head + set.Value.Length <= InlineBytesMax
            ? (head + set.Value.Length, 0)
            : (head + sizeof(int), (int)Layout.PagesFor(set.Value.Length));
    }

    public void Write(in MapRequest set, PageRun run, long nowMs)
    {
        WriteUInt16LittleEndian(_bytes, (ushort)set.Key.Length);
        _bytes[2] = (byte)((Expires(set) ? HasTimes : 0) | (run.Count > 0 ? HasPages : 0));
        WriteInt32LittleEndian(_bytes[3..], set.Value.Length);
        WriteInt64LittleEndian(_bytes[7..], set.Version);
        if (Expires(set))
        {
            long deadlineMs = set.LifetimeMs == 0 ? long.MaxValue : nowMs + set.LifetimeMs;
            WriteInt64LittleEndian(_bytes[FixedBytes..], deadlineMs);
            WriteInt64LittleEndian(_bytes[(FixedBytes + 8)..], deadlineMs);
            WriteInt64LittleEndian(_bytes[(FixedBytes + 16)..], set.SlidingMs);
            TrySlide(nowMs);
        }
        set.Key.Span.CopyTo(Key);
        if (IsInline)
            set.Value.Span.CopyTo(InlineValue);
        else
            WriteInt32LittleEndian(_bytes[ValueAt..], run.First);
    }

    /// <summary>Restarts a sliding expiry. False if nothing has changed.</summary>
    public bool TrySlide(long nowMs)
    {
        if (KeyAt == FixedBytes || ReadInt64LittleEndian(_bytes[(FixedBytes + 16)..]) is not (> 0 and var slidingMs))
            return false;
        long before = ExpiresMs;
        long deadlineMs = ReadInt64LittleEndian(_bytes[(FixedBytes + 8)..]);
        WriteInt64LittleEndian(_bytes[FixedBytes..], Math.Min(deadlineMs, nowMs + slidingMs));
        return ExpiresMs != before;
    }

    private static bool Expires(in MapRequest set) => set.LifetimeMs != 0 || set.SlidingMs != 0;
}
