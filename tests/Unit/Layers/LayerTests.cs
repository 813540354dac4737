namespace Rum.Unit.Tests.Layers;

/// <summary>
/// Each library is built of layers, and every arrow between them goes down, as docs/ARCHITECTURE.md draws it.
/// </summary>
public sealed class LayerTests
{
    [Fact]
    public void Every_arrow_goes_down()
    {
        LayerDrawing drawing = Read();
        string up = string.Join(
            '\n',
            FindUp(Sources(drawing), drawing).Select(static arrow => $"{arrow.Key}: {arrow.Value}")
        );
        Assert.True(up.Length == 0, $"These use what stands above or beside them (docs/ARCHITECTURE.md):\n{up}");
    }

    [Fact]
    public void The_drawing_has_every_namespace()
    {
        LayerDrawing drawing = Read();
        Assert.Equal(Sources(drawing).Names.Order(StringComparer.Ordinal), drawing.Names.Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("using Rum.House.Roof;\nnamespace Rum.House.Cellar;\nclass Wine { Tile _tile; }")]
    [InlineData("namespace Rum.House.Cellar;\nclass Wine { void Drink() => Roof.Tile.Fall(); }")]
    [InlineData("using Rum.House.Garden;\nnamespace Rum.House.Cellar;\nclass Wine { Tree _tree; }")]
    [InlineData("namespace Rum.House.Cellar;\nclass Wine { Door _door; }")]
    [InlineData("namespace Rum.House;\nclass Key { Door _door; }")]
    public void An_arrow_that_goes_up_or_aside_is_found(string wrong)
    {
        var drawing = new LayerDrawing(
            "```layers\nRum.House   .\n            Roof\n            Cellar Garden\n            Key\n```"
        );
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

    private static LayerDrawing Read() =>
        new(File.ReadAllText(Path.Combine(Repository.Root, "docs", "ARCHITECTURE.md")));

    private static SourceRooms Sources(LayerDrawing drawing)
    {
        var rooms = new SourceRooms(drawing);
        foreach (string library in drawing.Libraries)
            rooms.AddFolder(Path.Combine(Repository.Root, library));
        return rooms;
    }

    private static Dictionary<string, string> FindUp(SourceRooms rooms, LayerDrawing drawing) =>
        rooms
            .FindArrows()
            .Where(arrow => !drawing.Allows(arrow.Key.From, arrow.Key.To))
            .ToDictionary(static arrow => $"{arrow.Key.From} -> {arrow.Key.To}", static arrow => arrow.Value);
}
