using System.Text.RegularExpressions;

namespace Rum.Unit.Tests.Layers;

/// <summary>
/// The namespaces of some sources, and which of them uses which others: by the names of their types, as the compiler
/// finds them. A type that is drawn by itself is a room of its own.
/// </summary>
internal sealed partial class SourceRooms(LayerDrawing drawing)
{
    private readonly Dictionary<string, HashSet<string>> _types = [];
    private readonly List<Source> _sources = [];

    /// <summary>All that must be drawn.</summary>
    public IEnumerable<string> Names => _sources.Select(static source => source.Room).Distinct();

    /// <summary>All C# files under a folder, except for those of nested projects.</summary>
    public void AddFolder(string folder)
    {
        foreach (string file in Directory.GetFiles(folder, "*.cs"))
            Add(file, File.ReadAllText(file));
        foreach (
            string inner in Directory
                .GetDirectories(folder)
                .Where(static it => Directory.GetFiles(it, "*.csproj") is [])
        )
            AddFolder(inner);
    }

    /// <summary>One file.</summary>
    public void Add(string file, string text)
    {
        text = Unread().Replace(text, static unread => unread.Value[0] == '/' ? "" : "\"\"");
        if (Space().Match(text) is not { Success: true } space)
            return;
        string name = space.Groups[1].Value;
        if (!_types.TryGetValue(name, out HashSet<string>? types))
            _types[name] = types = [];
        string[] declared = [.. Declared().Matches(text).Select(static type => type.Groups[1].Value)];
        types.UnionWith(declared);
        string room = drawing.PlaceOf(name, declared.FirstOrDefault(""));
        _sources.Add(
            new Source(
                file,
                name,
                room,
                [.. Using().Matches(text).Select(static line => line.Groups[1].Value)],
                text[(space.Index + space.Length)..]
            )
        );
    }

    /// <summary>Each use of another room, with one file and type that show it.</summary>
    public Dictionary<(string From, string To), string> FindArrows()
    {
        var arrows = new Dictionary<(string, string), string>();
        foreach (Source source in _sources)
        {
            string[] seen = [source.Space, .. Above(source.Space), .. source.Usings];
            foreach (string word in Called().Matches(source.Text).Select(static name => name.Value).Distinct())
            {
                if (Find(word, seen) is { } to && to != source.Room)
                    arrows.TryAdd((source.Room, to), $"{Path.GetFileName(source.File)}: {word}");
            }
        }
        return arrows;
    }

    // Where a type is that somebody calls by this name, with the end of its namespace before it or without.
    private string? Find(string word, string[] seen)
    {
        string[] parts = word.Split('.');
        foreach (string space in seen)
        {
            string name = space;
            foreach (string part in parts)
            {
                if (_types.TryGetValue(name, out HashSet<string>? types) && types.Contains(part))
                    return drawing.PlaceOf(name, part);
                name = $"{name}.{part}";
            }
        }
        return null;
    }

    private static IEnumerable<string> Above(string space)
    {
        for (int dot = space.LastIndexOf('.'); dot > 0; dot = space.LastIndexOf('.'))
            yield return space = space[..dot];
    }

    [GeneratedRegex("""\"\"\"[\s\S]*?\"\"\"|//[^\n]*|"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)+'""")]
    private static partial Regex Unread();

    [GeneratedRegex(@"^namespace ([\w.]+)", RegexOptions.Multiline)]
    private static partial Regex Space();

    [GeneratedRegex(@"^using (?:static )?(?:\w+ = )?([\w.]+);", RegexOptions.Multiline)]
    private static partial Regex Using();

    [GeneratedRegex(
        @"^(?:[a-z]+ )*(?:class|struct|interface|enum|record|delegate [\w<>\[\]?.]+) (\w+)",
        RegexOptions.Multiline
    )]
    private static partial Regex Declared();

    [GeneratedRegex(@"(?<![\w.])[A-Z]\w*(?:\.[A-Z]\w*)*")]
    private static partial Regex Called();

    private sealed record Source(string File, string Space, string Room, string[] Usings, string Text);
}
