namespace Rum.Core.Configuration;

/// <summary>A number and its unit, as settings write sizes and times: "1.5G", "500 ms".</summary>
internal static class Quantity
{
    /// <summary>Returns the digits and points at the beginning, which may be none; the unit is what follows.</summary>
    public static ReadOnlySpan<char> Split(ReadOnlySpan<char> text, out ReadOnlySpan<char> unit)
    {
        ReadOnlySpan<char> all = text.Trim();
        int digits = 0;
        while (digits < all.Length && (char.IsAsciiDigit(all[digits]) || all[digits] == '.'))
            digits++;
        unit = all[digits..].TrimStart();
        return all[..digits];
    }
}
