using System.Buffers;
using System.Text;

namespace Rum.S3.Http;

/// <summary>What an answer's headers can carry (RFC 9110, section 5). Kestrel lets more in than out.</summary>
internal static class HeaderText
{
    private static readonly SearchValues<char> NameLetters = SearchValues.Create(
        "!#$%&'*+-.^_`|~0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
    );

    private static readonly SearchValues<char> Controls = SearchValues.Create([
        .. Enumerable.Range(0, ' ').Append(0x7F).Where(static code => code != '\t').Select(static code => (char)code),
    ]);

    /// <summary>A text as a header holds it: one character for each byte of its UTF-8.</summary>
    public static string Encode(string text) => Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(text));

    public static bool IsName(ReadOnlySpan<char> text) => !text.IsEmpty && !text.ContainsAnyExcept(NameLetters);

    public static bool IsValue(ReadOnlySpan<char> text) => !text.ContainsAny(Controls);
}
