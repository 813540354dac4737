using System.Buffers;
using System.Buffers.Binary;

namespace Rum.KeyValue.Dumps;

/// <summary>Writes what <see cref="PackedStrings.ReadListpack"/> reads.</summary>
internal sealed class ListpackWriter
{
    private readonly ArrayBufferWriter<byte> _elements = new();
    private int _count;

    public ListpackWriter Add(long number)
    {
        Span<byte> wide = [0xF4, 0, 0, 0, 0, 0, 0, 0, 0];
        BinaryPrimitives.WriteInt64LittleEndian(wide[1..], number);
        return Add(number is >= 0 and < 0x80 ? wide[1..2] : wide, []);
    }

    public ListpackWriter Add(ReadOnlySpan<byte> text)
    {
        Span<byte> wide = [0xF0, 0, 0, 0, 0];
        BinaryPrimitives.WriteInt32LittleEndian(wide[1..], text.Length);
        return Add(text.Length < 0x40 ? [(byte)(0x80 | text.Length)] : wide, text);
    }

    public byte[] ToArray()
    {
        byte[] all = [0, 0, 0, 0, 0, 0, .. _elements.WrittenSpan, PackedStrings.End];
        BinaryPrimitives.WriteInt32LittleEndian(all, all.Length);
        // The highest number stands for any more.
        BinaryPrimitives.WriteUInt16LittleEndian(all.AsSpan(4), (ushort)Math.Min(_count, ushort.MaxValue));
        return all;
    }

    private ListpackWriter Add(ReadOnlySpan<byte> head, ReadOnlySpan<byte> text)
    {
        _elements.Write(head);
        _elements.Write(text);
        // The length, seven bits a byte, to be read backwards: the top bit says that more come before.
        int length = head.Length + text.Length,
            bytes = PackedStrings.BackLengthBytes(length);
        for (int left = bytes - 1; left >= 0; left--)
            _elements.Write([(byte)(((length >> (7 * left)) & 0x7F) | (left < bytes - 1 ? 0x80 : 0))]);
        _count++;
        return this;
    }
}
