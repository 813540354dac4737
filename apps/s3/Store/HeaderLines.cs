namespace Rum.S3.Store;

/// <summary>An object's stored headers: a line "name:value" for each, with the name in lowercase.</summary>
internal static class HeaderLines
{
    /// <summary>A header's value; null: there is none.</summary>
    public static string? Get(string lines, string name)
    {
        foreach (Range range in lines.AsSpan().Split('\n'))
        {
            if (Is(lines.AsSpan(range), name))
                return lines[range][(name.Length + 1)..];
        }
        return null;
    }

    /// <summary>The lines with another value for a header; null removes it.</summary>
    public static string With(string lines, string name, string? value) =>
        Get(lines, name) == value
            ? lines
            : string.Concat(
                lines
                    .Split('\n', StringSplitOptions.RemoveEmptyEntries)
                    .Where(line => !Is(line, name))
                    .Concat(value is null ? [] : [$"{name}:{value}"])
                    .Select(static line => line + '\n')
            );

    private static bool Is(ReadOnlySpan<char> line, string name) =>
        line.StartsWith(name, StringComparison.Ordinal) && line[name.Length..].StartsWith(':');
}
