using System.Buffers.Text;
using System.Globalization;

namespace Rum.KeyValue.Protocol;

/// <summary>Turns a score from .NET's form into Redis's, in which an integer below 1e17 has no exponent.</summary>
internal static class ScoreText
{
    public const int BytesMax = 32;

    /// <summary>The text itself or a part of <paramref name="buffer"/>; if long, it has up to 17 digits.</summary>
    public static ReadOnlySpan<byte> Of(ReadOnlySpan<byte> text, bool isLong, Span<byte> buffer)
    {
        if (text.EndsWith("Infinity"u8))
            return text[0] == '-' ? "-inf"u8 : "inf"u8;
        if (!(isLong || text.Contains((byte)'E')) || !Utf8Parser.TryParse(text, out double score, out _))
            return text;
        string format = isLong || Math.Abs(score) is >= 1 and < 1e17 ? "g17" : "g";
        score.TryFormat(buffer, out int length, format, CultureInfo.InvariantCulture);
        return buffer[..length];
    }
}
