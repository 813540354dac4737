using System.Text;

namespace Rum.KeyValue.Events;

/// <summary>Which events are told of (CONFIG SET notify-keyspace-events), by Redis's letters.</summary>
internal readonly record struct KeyEventClasses
{
    private const string All = "g$lshzxetd",
        Ways = "KE";
    private readonly string? _letters;

    private KeyEventClasses(string letters) => _letters = letters;

    /// <summary>Whether any event is: a way to tell it and a kind of it are both needed.</summary>
    public bool IsOn => (Has('K') || Has('E')) && All.Any(Has);

    /// <summary>Whether a letter is among them.</summary>
    public bool Has(char letter) => _letters?.Contains(letter) == true;

    /// <summary>
    /// Reads them. False: a letter isn't known here; of Redis's own those are m (misses) and n (new keys).
    /// </summary>
    public static bool TryParse(string text, out KeyEventClasses classes)
    {
        classes = new KeyEventClasses(
            string.Concat(
                (All + Ways).Where(letter => text.Contains(letter) || (text.Contains('A') && All.Contains(letter)))
            )
        );
        return text.All(static letter => letter == 'A' || All.Contains(letter) || Ways.Contains(letter));
    }

    /// <summary>The letters as Redis puts them.</summary>
    public override string ToString()
    {
        var text = new StringBuilder(All.All(Has) ? "A" : string.Concat(All.Where(Has)));
        return text.Append(string.Concat(Ways.Where(Has))).ToString();
    }
}
