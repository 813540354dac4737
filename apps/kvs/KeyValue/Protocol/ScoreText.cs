using System.Buffers.Text;
using System.Globalization;

namespace Rum.KeyValue.Protocol;

/// <summary>Turns a score from .NET's form, such as 1.7E+15, into Redis's.</summary>
internal static class ScoreText
{
    public const int BytesMax = 32;

    // Redis 7.2 writes integers up to this one without an exponent.
    private const double PlainMax = 1L << 62;

    /// <summary>The text itself or a part of <paramref name="buffer"/>; if long, it has up to 17 digits.</summary>
    public static ReadOnlySpan<byte> Of(ReadOnlySpan<byte> text, bool isLong, Span<byte> buffer)
    {
        if (text.EndsWith("Infinity"u8))
            return text[0] == '-' ? "-inf"u8 : "inf"u8;
        if (!(isLong || text.Contains((byte)'E')) || !Utf8Parser.TryParse(text, out double score, out _))
            return text;
        string format =
            isLong ? "g17"
            : Math.Abs(score) is >= 1 and <= PlainMax ? "f0"
            : "g";
        score.TryFormat(buffer, out int length, format, CultureInfo.InvariantCulture);
        return buffer[..length];
    }
}
