using System.Globalization;
using System.Text;

namespace Rum.KeyValue.Dumps;

/// <summary>Scores of sorted sets as text.</summary>
internal static class Scores
{
    private const NumberStyles Style =
        NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;

    /// <summary>False for what Redis refuses: NaN, blanks, and numbers that overflow.</summary>
    public static bool TryRead(ReadOnlySpan<byte> text, out double score)
    {
        if (double.TryParse(text, Style, CultureInfo.InvariantCulture, out score) && double.IsFinite(score))
            return true;
        ReadOnlySpan<byte> word = text is [(byte)'+' or (byte)'-', .. var rest] ? rest : text;
        score = text is [(byte)'-', ..] ? double.NegativeInfinity : double.PositiveInfinity;
        return Ascii.EqualsIgnoreCase(word, "inf") || Ascii.EqualsIgnoreCase(word, "infinity");
    }

    public static byte[] Text(double score) =>
        Encoding.ASCII.GetBytes(
            double.IsInfinity(score) ? (score < 0 ? "-inf" : "inf") : score.ToString(CultureInfo.InvariantCulture)
        );
}
