using System.Globalization;
using System.Text;

namespace Rum.S3.Http;

/// <summary>The names and values behind a path's question mark, decoded, in their order.</summary>
internal sealed class QueryValues
{
    private readonly List<(string Name, string Value)> _all = [];

    /// <summary>Reads them as they came.</summary>
    public QueryValues(ReadOnlySpan<char> text)
    {
        foreach (Range range in text.Split('&'))
        {
            ReadOnlySpan<char> one = text[range];
            if (one.IsEmpty)
                continue;
            int equals = one.IndexOf('=');
            _all.Add((Decode(equals < 0 ? one : one[..equals]), equals < 0 ? "" : Decode(one[(equals + 1)..])));
        }
    }

    /// <summary>All of them.</summary>
    public IReadOnlyList<(string Name, string Value)> All => _all;

    /// <summary>The first value of a name; null: there is none.</summary>
    public string? this[string name]
    {
        get
        {
            foreach ((string one, string value) in _all)
                if (one == name)
                    return value;
            return null;
        }
    }

    /// <summary>Whether a name is there, with a value or without.</summary>
    public bool Has(string name) => this[name] is not null;

    /// <summary>Removes all but the wanted names.</summary>
    public void Retain(Func<string, bool> isWanted) => _all.RemoveAll(one => !isWanted(one.Name));

    /// <summary>A whole number within bounds.</summary>
    public int Number(string name, int otherwise, int min, int max) => Number(name, this[name], otherwise, min, max);

    /// <summary>The same of a header's value.</summary>
    public static int Number(string name, string? text, int otherwise, int min, int max)
    {
        if (string.IsNullOrEmpty(text))
            return otherwise;
        if (int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int number) && number >= min)
            return Math.Min(number, max);
        throw S3Error.InvalidArgument($"{name} is '{text}': it must be a number from {min} to {max}.");
    }

    private static string Decode(ReadOnlySpan<char> text) =>
        PercentCode.TryDecode(text, plusIsSpace: true, out byte[] bytes)
            ? Encoding.UTF8.GetString(bytes)
            : throw S3Error.InvalidArgument("The query has a malformed percent-encoding.");
}
