namespace Rum.Core;

/// <summary>Text that users chose, such as the names of segments, hosts and programs.</summary>
internal static class UserText
{
    /// <summary>Replaces what could move a cursor, start a line or reverse the text around it with '?'.</summary>
    public static string Printable(string text) =>
        text.Any(IsUnsafe) ? string.Concat(text.Select(static it => IsUnsafe(it) ? '?' : it)) : text;

    private static bool IsUnsafe(char it) =>
        char.IsControl(it) || it is (>= '\u2028' and <= '\u202e') or (>= '\u2066' and <= '\u2069');
}
