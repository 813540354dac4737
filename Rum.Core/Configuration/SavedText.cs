using System.Text;
using System.Text.Unicode;

namespace Rum.Core.Configuration;

/// <summary>Reads text files as editors, shells and spreadsheets save them.</summary>
internal static class SavedText
{
    /// <summary>
    /// The text of a file: by its byte-order mark; without one as UTF-16 where it begins like that, else as UTF-8.
    /// </summary>
    /// <param name="bytes">All of the file.</param>
    /// <param name="isUtf">False: it is none of these, so that it doesn't say what its letters beyond ASCII are. They
    /// come as Latin-1 has them.</param>
    public static string Decode(ReadOnlySpan<byte> bytes, out bool isUtf)
    {
        isUtf = true;
        if (bytes.StartsWith("\uFEFF"u8))
            bytes = bytes[3..];
        else if (bytes is [0xFF, 0xFE, ..])
            return Encoding.Unicode.GetString(bytes[2..]);
        else if (bytes is [0xFE, 0xFF, ..])
            return Encoding.BigEndianUnicode.GetString(bytes[2..]);
        // Settings and machines begin with a letter of ASCII: half of it is zero then.
        else if (bytes is [not 0, 0, ..])
            return Encoding.Unicode.GetString(bytes);
        else if (bytes is [0, not 0, ..])
            return Encoding.BigEndianUnicode.GetString(bytes);
        isUtf = Utf8.IsValid(bytes);
        return (isUtf ? Encoding.UTF8 : Encoding.Latin1).GetString(bytes);
    }
}
