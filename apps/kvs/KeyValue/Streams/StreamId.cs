using System.Globalization;
using Rum.KeyValue.Protocol;

namespace Rum.KeyValue.Streams;

/// <summary>The IDs of a stream's entries: milliseconds in the upper 64 bits, a sequence number in the lower.</summary>
internal static class StreamId
{
    private const int TextMax = 127;

    public static UInt128 Of(ulong ms, ulong sequence) => new(ms, sequence);

    public static ulong MsOf(UInt128 id) => (ulong)(id >> 64);

    public static string Text(UInt128 id) => string.Create(CultureInfo.InvariantCulture, $"{MsOf(id)}-{(ulong)id}");

    /// <summary>Reads "MS-SEQUENCE", or "MS" with the given sequence number.</summary>
    public static UInt128 Read(ReadOnlySpan<byte> text, ulong sequence = 0)
    {
        if (text.Length > TextMax)
            throw Invalid();
        text = text.IndexOf((byte)0) is >= 0 and int end ? text[..end] : text;
        int dash = text.IndexOf((byte)'-');
        return dash < 0 ? Of(Part(text), sequence) : Of(Part(text[..dash]), Part(text[(dash + 1)..]));
    }

    private static ulong Part(ReadOnlySpan<byte> text) =>
        text is not [(byte)'-', ..]
        && ulong.TryParse(
            text,
            NumberStyles.AllowLeadingWhite | NumberStyles.AllowLeadingSign,
            CultureInfo.InvariantCulture,
            out ulong number
        )
            ? number
            : throw Invalid();

    private static CommandException Invalid() => new("ERR Invalid stream ID specified as stream command argument");
}
