using System.Text.RegularExpressions;

namespace Rum.Cluster.Tests.Documents;

/// <summary>docs/using/c.md is complete, and its program works.</summary>
public sealed class CGuideTests
{
    [Fact]
    public void ItNamesEveryFunction()
    {
        string guide = File.ReadAllText(Path.Combine(Repository.Root, "docs", "using/c.md"));
        string[] functions =
        [
            .. from header in Directory.GetFiles(Path.Combine(Repository.Root, "include"), "*.h")
            from match in Regex.Matches(File.ReadAllText(header), @"\n(?!typedef)\w[\w *]*[ *](\w+)\(")
            select match.Groups[1].Value,
        ];
        Assert.Contains("rum_init", functions);
        Assert.Equal([], functions.Where(function => !Regex.IsMatch(guide, $@"\b{function}\b")));
    }

    [Fact]
    public async Task ItsProgramCountsItsRuns()
    {
        using var directory = new TemporaryDirectory();
        File.WriteAllText(directory.File("runs.c"), SampleSilo.Block("docs/using/c.md", "c"));
        string program = NativeProgram.Compile(directory.File("runs.c"), directory);
        using var silo = new SampleSilo(directory);
        await silo.SaysAsync("run 1", program);
        await silo.SaysAsync("run 2", program);
    }
}
