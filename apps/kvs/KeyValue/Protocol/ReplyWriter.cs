using System.Buffers;
using System.Buffers.Text;
using System.Text;

namespace Rum.KeyValue.Protocol;

/// <summary>Writes replies in RESP's form.</summary>
internal sealed class ReplyWriter
{
    private readonly ArrayBufferWriter<byte> _bytes = new(256);

    /// <summary>Whether the client asked for RESP3, which has a null of its own.</summary>
    public bool IsResp3 { get; set; }

    /// <summary>Whether scores have 17 digits, as before Redis 7.2, instead of the fewest that identify them.</summary>
    public bool HasLongScores { get; init; }

    public ReadOnlySpan<byte> Written => _bytes.WrittenSpan;

    public void Clear() => _bytes.ResetWrittenCount();

    /// <summary>A reply as the engine gave it.</summary>
    public void Raw(ReadOnlySpan<byte> reply) => _bytes.Write(reply);

    public void Ok() => Raw("+OK\r\n"u8);

    public void Simple(string text) => Line((byte)'+', text);

    /// <summary>An error; the text begins with its kind, mostly ERR.</summary>
    public void Error(string text) => Line((byte)'-', text);

    public void Integer(long number) => Header((byte)':', number);

    public void Array(int count) => Header((byte)'*', count);

    /// <summary>Names and values; so many pairs.</summary>
    public void Map(int pairs) => Header(IsResp3 ? (byte)'%' : (byte)'*', IsResp3 ? pairs : 2 * pairs);

    /// <summary>Begins a set.</summary>
    public void Set(int count) => Header(IsResp3 ? (byte)'~' : (byte)'*', count);

    /// <summary>Begins a message that is no reply to a command.</summary>
    public void Push(int count) => Header(IsResp3 ? (byte)'>' : (byte)'*', count);

    /// <summary>Begins a string, whose bytes and line end are sent from elsewhere.</summary>
    public void BeginBulk(int length) => Header((byte)'$', length);

    public void Null() => Raw(IsResp3 ? "_\r\n"u8 : "$-1\r\n"u8);

    public void NullArray() => Raw(IsResp3 ? "_\r\n"u8 : "*-1\r\n"u8);

    public void Bulk(ReadOnlySpan<byte> text)
    {
        Header((byte)'$', text.Length);
        Raw(text);
        Raw("\r\n"u8);
    }

    public void Bulk(string text) => Bulk(Encoding.UTF8.GetBytes(text));

    /// <summary>A text for people, which RESP3 marks as such.</summary>
    public void Verbatim(string text)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(IsResp3 ? $"txt:{text}" : text);
        Header(IsResp3 ? (byte)'=' : (byte)'$', bytes.Length);
        Raw(bytes);
        Raw("\r\n"u8);
    }

    /// <summary>A floating-point number, given as text.</summary>
    public void Float(ReadOnlySpan<byte> text)
    {
        if (IsResp3)
            Raw(","u8);
        else
            Header((byte)'$', text.Length);
        Raw(text);
        Raw("\r\n"u8);
    }

    /// <summary>A score, given as the engine or .NET writes it.</summary>
    public void Score(ReadOnlySpan<byte> text) =>
        Float(ScoreText.Of(text, HasLongScores, stackalloc byte[ScoreText.BytesMax]));

    // A line break would end the reply before its end.
    private void Line(byte kind, string text)
    {
        Span<byte> to = _bytes.GetSpan(Encoding.UTF8.GetMaxByteCount(text.Length) + 3);
        to[0] = kind;
        int length = Encoding.UTF8.GetBytes(text, to[1..]);
        to.Slice(1, length).Replace((byte)'\r', (byte)' ');
        to.Slice(1, length).Replace((byte)'\n', (byte)' ');
        to[length + 1] = (byte)'\r';
        to[length + 2] = (byte)'\n';
        _bytes.Advance(length + 3);
    }

    private void Header(byte kind, long number)
    {
        Span<byte> to = _bytes.GetSpan(24);
        to[0] = kind;
        Utf8Formatter.TryFormat(number, to[1..], out int length);
        to[length + 1] = (byte)'\r';
        to[length + 2] = (byte)'\n';
        _bytes.Advance(length + 3);
    }
}
