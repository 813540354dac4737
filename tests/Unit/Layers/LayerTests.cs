using System.Xml.Linq;

namespace Rum.Unit.Tests.Layers;

/// <summary>Every dependency between projects or namespaces goes down, as the manual draws it.</summary>
public sealed class LayerTests
{
    private static readonly string[] s_projects =
    [
        .. from file in SourceRuleTests.Files("*.csproj") select Path.GetRelativePath(Repository.Root, file),
    ];

    public static TheoryData<string> Products => [.. s_projects.Where(static path => !path.StartsWith("tests/"))];

    [Theory]
    [MemberData(nameof(Products))]
    public void A_project_references_only_lower_ones(string project)
    {
        string[][] lines = LayerDrawing.Words(LayerDrawing.Block("internals/architecture.md", "projects"));
        int LineOf(string path) =>
            lines
                .SelectMany(static line => line)
                .Where(folder => path.StartsWith($"{folder}/"))
                .MaxBy(static folder => folder.Length)
                is { } innermost
                ? Array.FindIndex(lines, line => line.Contains(innermost))
                : -1;
        Assert.True(LineOf(project) >= 0, $"docs/internals/architecture.md does not draw {project}");
        Assert.DoesNotContain(Included(project, "ProjectReference"), used => LineOf(used) <= LineOf(project));
    }

    [Fact]
    public void At_most_200_types_are_public() =>
        Assert.InRange(
            SourceRuleTests
                .Files("PublicAPI.*.txt")
                .SelectMany(File.ReadLines)
                .Count(static line => line is [not '#', ..] && !line.Contains("->")),
            1,
            200
        );

    [Fact]
    public void The_product_has_five_folders() =>
        Assert.Equal(
            ["Rum.Client", "Rum.Core", "Rum.FastPath", "Rum.Grains", "Rum.Silo"],
            s_projects
                .Select(static path => path.Split('/')[0])
                .Where(static it => it.StartsWith("Rum."))
                .Distinct()
                .Order()
        );

    [Fact]
    public void A_project_compiles_only_its_own_files() =>
        Assert.All([.. s_projects, "tests/Directory.Build.props"], static it => Assert.Empty(Included(it, "Compile")));

    [Theory]
    [MemberData(nameof(Products))]
    public void Every_namespace_is_drawn_and_uses_only_lower_ones(string project)
    {
        string folder = Path.GetDirectoryName(project)!;
        LayerDrawing? drawing = Array.Find(LayerDrawing.All(), one => one.Folder == folder);
        var rooms = new SourceRooms(drawing ?? new("Rum"));
        rooms.AddFolder(Path.Combine(Repository.Root, folder));
        if (drawing is null)
        {
            Assert.True(rooms.Names.Count() <= 1, $"docs/internals/layers.md does not draw {folder}");
            return;
        }
        Assert.Equal(rooms.Names.Order(StringComparer.Ordinal), drawing.Names.Order(StringComparer.Ordinal));
        string up = string.Join('\n', FindUp(rooms, drawing).Select(static arrow => $"{arrow.Key}: {arrow.Value}"));
        Assert.True(up.Length == 0, $"These use what stands above or beside them (docs/internals/layers.md):\n{up}");
    }

    [Theory]
    [InlineData("using Rum.House.Roof;\nnamespace Rum.House.Cellar;\nclass Wine { Tile _tile; }")]
    [InlineData("namespace Rum.House.Cellar;\nclass Wine { void Drink() => Roof.Tile.Fall(); }")]
    [InlineData("using Rum.House.Garden;\nnamespace Rum.House.Cellar;\nclass Wine { Tree _tree; }")]
    [InlineData("namespace Rum.House.Cellar;\nclass Wine { Door _door; }")]
    [InlineData("namespace Rum.House;\nclass Key { Door _door; }")]
    public void An_arrow_that_goes_up_or_aside_is_found(string wrong)
    {
        var drawing = new LayerDrawing("Rum.House\n .\n Roof\n Cellar Garden\n Key");
        var rooms = new SourceRooms(drawing);
        rooms.Add("Door.cs", "using Rum.House.Roof;\nnamespace Rum.House;\npublic sealed class Door { Tile _above; }");
        rooms.Add(
            "Tile.cs",
            "using Rum.House.Cellar;\nnamespace Rum.House.Roof;\ninternal readonly record struct Tile(Wine Wet);"
        );
        rooms.Add(
            "Tree.cs",
            "namespace Rum.House.Garden;\n// No Tile falls here.\nclass Tree { string _what = \"Door\"; }"
        );
        rooms.Add("Good.cs", "namespace Rum.House.Cellar;\nclass Wine { Key _key; }");
        rooms.Add("Key.cs", "namespace Rum.House;\npublic class Key;");
        Assert.Empty(FindUp(rooms, drawing));
        rooms.Add("Wrong.cs", wrong);
        Assert.Single(FindUp(rooms, drawing));
    }

    private static IEnumerable<string> Included(string project, string item) =>
        from element in XDocument.Load(Path.Combine(Repository.Root, project)).Descendants(item)
        from path in element.Attribute("Include")?.Value.Split(';') ?? []
        select Path.GetRelativePath(Repository.Root, Path.Combine(Repository.Root, project, "..", path));

    private static Dictionary<string, string> FindUp(SourceRooms rooms, LayerDrawing drawing) =>
        rooms
            .FindArrows()
            .Where(arrow => !drawing.Allows(arrow.Key.From, arrow.Key.To))
            .ToDictionary(static arrow => $"{arrow.Key.From} -> {arrow.Key.To}", static arrow => arrow.Value);
}
