using System.Buffers.Text;
using System.Text;

namespace Rum.KeyValue.Protocol;

/// <summary>A reply of the engine, in RESP2's or RESP3's form.</summary>
internal readonly ref struct Reply
{
    private readonly ReadOnlySpan<byte> _bytes;

    private Reply(ReadOnlySpan<byte> bytes) => _bytes = bytes;

    /// <summary>All its bytes.</summary>
    public ReadOnlySpan<byte> Bytes => _bytes;

    /// <summary>RESP's letter of the kind.</summary>
    public byte Kind => _bytes[0];

    public bool IsError => Kind == '-';

    public bool IsNull => Kind == '_' || (Kind is (byte)'$' or (byte)'*' && _bytes[1] == '-');

    public bool IsOk => _bytes.SequenceEqual("+OK\r\n"u8);

    /// <summary>Elements of an array, set or map (names and values).</summary>
    public int Count => (int)Number(_bytes) * (Kind == '%' ? 2 : 1);

    /// <summary>The value of a number.</summary>
    public long Integer => Number(_bytes);

    /// <summary>A string's bytes, or what stands behind the letter of other kinds.</summary>
    public ReadOnlySpan<byte> Text
    {
        get
        {
            int line = _bytes.IndexOf((byte)'\n') + 1;
            return Kind is (byte)'$' or (byte)'=' ? (IsNull ? default : _bytes[line..^2]) : _bytes[1..(line - 2)];
        }
    }

    public override string ToString() => Encoding.UTF8.GetString(Text);

    /// <summary>Takes the first reply off <paramref name="rest"/>.</summary>
    public static Reply Take(scoped ref ReadOnlySpan<byte> rest)
    {
        int length = Measure(rest);
        var first = new Reply(rest[..length]);
        rest = rest[length..];
        return first;
    }

    /// <summary>The replies within an array, set or map, each to be taken by <see cref="Take"/>.</summary>
    public ReadOnlySpan<byte> Elements => _bytes[(_bytes.IndexOf((byte)'\n') + 1)..];

    private static int Measure(ReadOnlySpan<byte> bytes)
    {
        int at = bytes.IndexOf((byte)'\n') + 1;
        long number = bytes[0] is (byte)'$' or (byte)'=' or (byte)'*' or (byte)'~' or (byte)'%' or (byte)'>'
            ? Number(bytes)
            : 0;
        switch (bytes[0])
        {
            case (byte)'$' or (byte)'=':
                return number < 0 ? at : at + (int)number + 2;
            case (byte)'*' or (byte)'~' or (byte)'>' or (byte)'%':
                long elements = bytes[0] == '%' ? 2 * number : number;
                for (long i = 0; i < elements; i++)
                    at += Measure(bytes[at..]);
                return at;
            default:
                return at;
        }
    }

    private static long Number(ReadOnlySpan<byte> bytes) =>
        Utf8Parser.TryParse(bytes[1..], out long number, out _) ? number : 0;
}
