namespace Rum.Core.Configuration;

/// <summary>
/// Reads MAC addresses in the spellings of systems and switches: aa:bb:cc:dd:ee:ff, AA-BB-CC-DD-EE-FF, aabb.ccdd.eeff,
/// aabbccddeeff, and with single digits 0:b:cc:dd:ee:ff.
/// </summary>
internal static class MacText
{
    private const int Digits = 12,
        Groups = 6;
    private const string Expected = "expected a MAC address such as aa:bb:cc:dd:ee:ff";

    /// <summary>
    /// Reads one, as "aa:bb:cc:dd:ee:ff"; on failure <paramref name="error"/> says what is wrong and
    /// <paramref name="at"/> where (0-based).
    /// </summary>
    public static bool TryParse(string text, out string mac, out string error, out int at)
    {
        (mac, error) = ("", "");
        for (at = 0; at < text.Length; at++)
        {
            if (char.IsAsciiHexDigit(text[at]) || (text[at] is ':' or '-' or '.' && at > 0 && at < text.Length - 1))
                continue;
            error = $"unexpected '{text[at]}'; {Expected}";
            return false;
        }
        at = 0;
        string[] groups = text.Split(':', '-', '.');
        string digits = string.Concat(
            groups.Length == Groups ? groups.Select(static group => group.PadLeft(2, '0')) : groups
        );
        if (digits.Length != Digits)
        {
            // A spreadsheet that takes one for a number leaves its zeros out.
            error =
                $"'{text}' has {digits.Length} digits, not {Digits}; {Expected}"
                + (
                    text.All(char.IsAsciiDigit)
                        ? ", with colons, so that a spreadsheet does not convert it to a number"
                        : ""
                );
            return false;
        }
        mac = string.Join(':', digits.ToLowerInvariant().Chunk(2).Select(static pair => new string(pair)));
        return true;
    }
}
