using System.Text.RegularExpressions;

namespace Rum.Unit.Tests.Layers;

/// <summary>One project's part of the drawing in docs/internals/layers.md, which explains the notation.</summary>
internal sealed class LayerDrawing
{
    private const string Outside = "*";

    private readonly Dictionary<string, (int Line, string Group)> _places = [];
    private readonly string _root;

    public LayerDrawing(string text)
    {
        string[][] lines = Words(text);
        (Folder, _root) = (lines[0][0], lines[0][^1]);
        for (int line = 1; line < lines.Length; line++)
            foreach (string group in lines[line])
            foreach (string word in group.Split('+'))
                _places.Add(word == Outside ? word : $"{_root}.{word}".TrimEnd('.'), (line, group));
    }

    public string Folder { get; }

    /// <summary>The namespaces and types that are drawn.</summary>
    public IReadOnlyCollection<string> Names => _places.Keys;

    public static LayerDrawing[] All() =>
        [
            .. Regex
                .Split(Block("internals/layers.md", "layers"), @"\n(?=\S)")
                .Select(static text => new LayerDrawing(text)),
        ];

    public static string Block(string page, string language) =>
        File.ReadAllText(Path.Combine(Repository.Root, "docs", page)).Split($"```{language}\n")[1].Split("```")[0];

    public static string[][] Words(string text) =>
        [.. text.Split('\n').Select(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))];

    /// <summary>The name under which a type is drawn: its own, or that of its namespace.</summary>
    public string PlaceOf(string space, string type) =>
        _places.ContainsKey($"{space}.{type}") ? $"{space}.{type}"
        : $"{space}.".StartsWith($"{_root}.", StringComparison.Ordinal) ? space
        : Outside;

    public bool Allows(string from, string to) => _places[from] == _places[to] || _places[from].Line < _places[to].Line;
}
