using System.Buffers.Binary;
using System.Globalization;
using System.IO.Hashing;

namespace Rum.KeyValue.Dumps;

/// <summary>
/// Reads the parts of Redis's RDB format from a stream of known length. What is damaged or unsupported throws
/// <see cref="InvalidDataException"/>.
/// </summary>
internal sealed class RdbReader(Stream input)
{
    private readonly Crc64 _checksum = new(RdbChecksum.Parameters);

    /// <summary>That of Redis 7.4.</summary>
    public const int VersionMax = 12;

    private const int StringBytesMax = 512 << 20;

    private readonly long _length = input.Length;
    private readonly byte[] _word = new byte[sizeof(long)];

    private delegate void Unpack(ReadOnlySpan<byte> packed, List<byte[]> to);

    /// <summary>Bytes read so far.</summary>
    public long Offset { get; private set; }

    /// <summary>Their checksum.</summary>
    public ulong Checksum => _checksum.GetCurrentHashAsUInt64();

    public byte ReadByte() => ReadWord(1)[0];

    /// <summary>Up to eight bytes, which stay valid until the next call.</summary>
    public ReadOnlySpan<byte> ReadWord(int count)
    {
        Require(count);
        Fill(_word.AsSpan(0, count));
        return _word.AsSpan(0, count);
    }

    public long ReadLength() => ReadLength(ReadByte());

    /// <summary>A number in the form of a length, which may need all 64 bits.</summary>
    public ulong ReadUnsigned() =>
        ReadByte() is var head && head == 0x81
            ? BinaryPrimitives.ReadUInt64BigEndian(ReadWord(8))
            : (ulong)ReadLength(head);

    public byte[] ReadString()
    {
        byte head = ReadByte();
        if (head is >= 0xC0 and <= 0xC2)
            return PackedStrings.Text(PackedStrings.Signed(ReadWord(1 << (head & 3))));
        if (head != 0xC3)
            return ReadBytes(ReadLength(head));
        (long compressed, long length) = (ReadLength(), ReadLength());
        return PackedStrings.Expand(ReadBytes(compressed), Limited(length));
    }

    /// <summary>The value that follows a type's number. A collection may be empty.</summary>
    public StoredValue ReadValue(byte type)
    {
        StoredValue value = type switch
        {
            0 => new(ValueKind.String, [ReadString()]),
            1 => Plain(ValueKind.List, null),
            2 => Plain(ValueKind.Set, null),
            3 => Plain(ValueKind.SortedSet, ReadTextScore),
            4 => Plain(ValueKind.Hash, ReadString),
            5 => Plain(ValueKind.SortedSet, () => Scores.Text(BinaryPrimitives.ReadDoubleLittleEndian(ReadWord(8)))),
            10 => Packed(ValueKind.List, PackedStrings.ReadZiplist),
            11 => Packed(ValueKind.Set, PackedStrings.ReadIntset),
            12 => Packed(ValueKind.SortedSet, PackedStrings.ReadZiplist),
            13 => Packed(ValueKind.Hash, PackedStrings.ReadZiplist),
            14 or 18 => ReadQuicklist(hasListpacks: type == 18),
            16 => Packed(ValueKind.Hash, PackedStrings.ReadListpack),
            17 => Packed(ValueKind.SortedSet, PackedStrings.ReadListpack),
            20 => Packed(ValueKind.Set, PackedStrings.ReadListpack),
            15 or 19 or 21 => new(ValueKind.Stream, [RdbStream.Read(this, hasCounters: type > 15).ToBytes()]),
            6 or 7 => throw new InvalidDataException("values of modules are not supported"),
            >= 22 and <= 25 => throw new InvalidDataException("hashes with expiring fields are not supported"),
            _ => throw new InvalidDataException($"the type {type} is unknown"),
        };
        if (value.Strings.Count % value.Width != 0)
            throw new InvalidDataException("a field or member has no value");
        for (int i = 1; value.Kind == ValueKind.SortedSet && i < value.Strings.Count; i += 2)
            if (!Scores.TryRead(value.Strings[i], out _))
                throw new InvalidDataException("a score is not a number");
        return value;
    }

    private static long Limited(long length) =>
        length <= StringBytesMax ? length : throw new InvalidDataException("a string is longer than 512 MiB");

    private long ReadLength(byte head) =>
        head switch
        {
            < 0x40 => head,
            < 0x80 => ((head & 0x3F) << 8) | ReadByte(),
            0x80 => BinaryPrimitives.ReadUInt32BigEndian(ReadWord(4)),
            0x81 when BinaryPrimitives.ReadInt64BigEndian(ReadWord(8)) is >= 0 and var length => length,
            _ => throw new InvalidDataException("a length is damaged"),
        };

    private byte[] ReadBytes(long count)
    {
        Require(count);
        byte[] bytes = new byte[Limited(count)];
        Fill(bytes);
        return bytes;
    }

    private void Require(long count)
    {
        if (count > _length - Offset)
            throw new InvalidDataException(
                string.Create(CultureInfo.InvariantCulture, $"{count} bytes are expected, but the data ends")
            );
    }

    private void Fill(Span<byte> to)
    {
        input.ReadExactly(to);
        Offset += to.Length;
        _checksum.Append(to);
    }

    private byte[] ReadTextScore() =>
        ReadByte() switch
        {
            253 => Scores.Text(double.NaN),
            254 => Scores.Text(double.PositiveInfinity),
            255 => Scores.Text(double.NegativeInfinity),
            byte length => ReadBytes(length),
        };

    private StoredValue Plain(ValueKind kind, Func<byte[]>? readSecond)
    {
        List<byte[]> strings = [];
        for (long left = ReadLength(); left > 0; left--)
        {
            strings.Add(ReadString());
            if (readSecond is not null)
                strings.Add(readSecond());
        }
        return new(kind, strings);
    }

    private StoredValue Packed(ValueKind kind, Unpack unpack)
    {
        List<byte[]> strings = [];
        unpack(ReadString(), strings);
        return new(kind, strings);
    }

    private StoredValue ReadQuicklist(bool hasListpacks)
    {
        const int OneElement = 1;
        List<byte[]> strings = [];
        for (long left = ReadLength(); left > 0; left--)
        {
            if (!hasListpacks)
                PackedStrings.ReadZiplist(ReadString(), strings);
            else if (ReadLength() == OneElement)
                strings.Add(ReadString());
            else
                PackedStrings.ReadListpack(ReadString(), strings);
        }
        return new(ValueKind.List, strings);
    }
}
