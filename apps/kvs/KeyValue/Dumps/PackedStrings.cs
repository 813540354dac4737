using System.Buffers.Binary;
using System.Globalization;
using System.Text;

namespace Rum.KeyValue.Dumps;

/// <summary>
/// Redis's compact encodings, which are each one string in a dump. A damaged one throws
/// <see cref="InvalidDataException"/>.
/// </summary>
internal static class PackedStrings
{
    public const byte End = 0xFF;

    public static byte[] Text(long number) => Encoding.ASCII.GetBytes(number.ToString(CultureInfo.InvariantCulture));

    /// <summary>A little-endian number of one to eight bytes, with a sign.</summary>
    public static long Signed(ReadOnlySpan<byte> bytes)
    {
        long number = (sbyte)bytes[^1];
        for (int i = bytes.Length - 2; i >= 0; i--)
            number = (number << 8) | bytes[i];
        return number;
    }

    public static void ReadIntset(ReadOnlySpan<byte> rest, List<byte[]> to)
    {
        long width = Signed(Take(ref rest, 4)),
            count = Signed(Take(ref rest, 4));
        if (width is not (2 or 4 or 8) || width * count != rest.Length)
            throw Damaged();
        while (!rest.IsEmpty)
            to.Add(Text(Signed(Take(ref rest, width))));
    }

    public static void ReadZiplist(ReadOnlySpan<byte> rest, List<byte[]> to)
    {
        Take(ref rest, 10);
        for (byte before; (before = Take(ref rest, 1)[0]) != End; )
        {
            // The length of the entry before.
            Take(ref rest, before == 0xFE ? 4 : 0);
            int head = Take(ref rest, 1)[0];
            to.Add(
                head switch
                {
                    < 0x40 => Take(ref rest, head).ToArray(),
                    < 0x80 => Take(ref rest, ((head & 0x3F) << 8) | Take(ref rest, 1)[0]).ToArray(),
                    0x80 => Take(ref rest, BinaryPrimitives.ReadUInt32BigEndian(Take(ref rest, 4))).ToArray(),
                    0xFE => Text(Signed(Take(ref rest, 1))),
                    0xC0 => Text(Signed(Take(ref rest, 2))),
                    0xF0 => Text(Signed(Take(ref rest, 3))),
                    0xD0 => Text(Signed(Take(ref rest, 4))),
                    0xE0 => Text(Signed(Take(ref rest, 8))),
                    > 0xF0 and < 0xFE => Text(head - 0xF1),
                    _ => throw Damaged(),
                }
            );
        }
        if (!rest.IsEmpty)
            throw Damaged();
    }

    public static void ReadListpack(ReadOnlySpan<byte> rest, List<byte[]> to)
    {
        Take(ref rest, 6);
        for (int head; (head = Take(ref rest, 1)[0]) != End; )
        {
            int before = rest.Length + 1;
            to.Add(
                head switch
                {
                    < 0x80 => Text(head),
                    < 0xC0 => Take(ref rest, head & 0x3F).ToArray(),
                    // 13 bits with a sign.
                    < 0xE0 => Text(((head << 8) | Take(ref rest, 1)[0]) << 19 >> 19),
                    < 0xF0 => Take(ref rest, ((head & 0x0F) << 8) | Take(ref rest, 1)[0]).ToArray(),
                    0xF0 => Take(ref rest, Signed(Take(ref rest, 4))).ToArray(),
                    <= 0xF3 => Text(Signed(Take(ref rest, head - 0xF1 + 2))),
                    0xF4 => Text(Signed(Take(ref rest, 8))),
                    _ => throw Damaged(),
                }
            );
            Take(ref rest, BackLengthBytes(before - rest.Length));
        }
        if (!rest.IsEmpty)
            throw Damaged();
    }

    /// <summary>The bytes in which a listpack's entry repeats its length, for walking backwards.</summary>
    public static int BackLengthBytes(int length) =>
        length switch
        {
            <= 127 => 1,
            < 16_383 => 2,
            < 2_097_151 => 3,
            < 268_435_455 => 4,
            _ => 5,
        };

    /// <summary>Undoes LZF: runs of literal bytes, and references to earlier output.</summary>
    public static byte[] Expand(ReadOnlySpan<byte> rest, long length)
    {
        // A reference of three bytes yields 264 at most.
        if (length > 88L * rest.Length)
            throw Damaged();
        byte[] to = new byte[length];
        int at = 0;
        while (!rest.IsEmpty)
        {
            int head = Take(ref rest, 1)[0];
            if (head < 32)
            {
                if (!Take(ref rest, head + 1).TryCopyTo(to.AsSpan(at)))
                    throw Damaged();
                at += head + 1;
                continue;
            }
            int count = 2 + (head >> 5) + (head >> 5 == 7 ? Take(ref rest, 1)[0] : 0),
                back = 1 + (((head & 0x1F) << 8) | Take(ref rest, 1)[0]);
            if (back > at || count > length - at)
                throw Damaged();
            for (; count > 0; count--, at++)
                to[at] = to[at - back];
        }
        return at == length ? to : throw Damaged();
    }

    private static ReadOnlySpan<byte> Take(scoped ref ReadOnlySpan<byte> rest, long count)
    {
        if (count < 0 || count > rest.Length)
            throw Damaged();
        ReadOnlySpan<byte> first = rest[..(int)count];
        rest = rest[(int)count..];
        return first;
    }

    private static InvalidDataException Damaged() => new("a compressed or packed value is damaged");
}
