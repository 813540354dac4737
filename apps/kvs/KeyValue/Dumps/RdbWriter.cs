using System.Buffers.Binary;
using System.IO.Hashing;
using Rum.KeyValue.Streams;

namespace Rum.KeyValue.Dumps;

/// <summary>Writes the parts of Redis's RDB format, in the plain encodings that Redis 5 and later read.</summary>
internal sealed class RdbWriter(Stream output)
{
    public const int Version = 9;

    private readonly Crc64 _checksum = new(RdbChecksum.Parameters);

    public void Write(params ReadOnlySpan<byte> bytes)
    {
        output.Write(bytes);
        _checksum.Append(bytes);
    }

    public void WriteInt64(long number)
    {
        Span<byte> bytes = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, number);
        Write(bytes);
    }

    public void WriteLength(int length)
    {
        if (length < 1 << 6)
            Write((byte)length);
        else if (length < 1 << 14)
            Write((byte)(0x40 | (length >> 8)), (byte)length);
        else
            Write(0x80, (byte)(length >> 24), (byte)(length >> 16), (byte)(length >> 8), (byte)length);
    }

    /// <summary>A number in the widest form of a length.</summary>
    public void WriteUnsigned(ulong number)
    {
        Write(0x81);
        WriteInt64((long)BinaryPrimitives.ReverseEndianness(number));
    }

    public void WriteString(ReadOnlySpan<byte> text)
    {
        WriteLength(text.Length);
        Write(text);
    }

    /// <summary>Without its type.</summary>
    public void WriteValue(StoredValue value)
    {
        if (value.Kind == ValueKind.Stream)
        {
            RdbStream.Write(StreamValue.Read(value.Strings[0]), this);
            return;
        }
        if (value.Kind != ValueKind.String)
            WriteLength(value.Strings.Count / value.Width);
        for (int i = 0; i < value.Strings.Count; i++)
        {
            if (value.Kind != ValueKind.SortedSet || i % 2 == 0)
                WriteString(value.Strings[i]);
            else if (Scores.TryRead(value.Strings[i], out double score))
                WriteInt64(BitConverter.DoubleToInt64Bits(score));
            else
                throw new InvalidDataException("a score is not a number");
        }
    }

    public void WriteChecksum() => WriteInt64((long)_checksum.GetCurrentHashAsUInt64());
}
