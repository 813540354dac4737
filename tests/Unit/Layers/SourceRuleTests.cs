using System.Text.RegularExpressions;
using Rum.Cluster.Tests;

namespace Rum.Unit.Tests.Layers;

/// <summary>Rules for all C# sources that the compiler doesn't check.</summary>
public sealed partial class SourceRuleTests
{
    private const int FilesMax = 4;

    private static readonly string[] Sources =
    [
        .. ((string[])["Rum.*", "apps", "bench", "tests"])
            .SelectMany(static folder => Directory.GetDirectories(Repository.Root, folder))
            .SelectMany(static folder => Directory.GetFiles(folder, "*.cs", SearchOption.AllDirectories))
            .Select(File.ReadAllText),
    ];

    [Fact]
    public void No_log_event_id_is_used_twice()
    {
        Assert.NotEmpty(EventIds(Sources));
        Assert.Empty(MoreOftenThan(1, EventIds(Sources)));
    }

    [Fact]
    public void An_event_id_that_is_used_twice_is_found() =>
        Assert.Equal(
            ["7"],
            MoreOftenThan(
                1,
                EventIds(["[LoggerMessage(7, x)]\n[LoggerMessage(8, x)]", "[LoggerMessage(\nLevel = x, EventId = 7)]"])
            )
        );

    /// <summary>A class that needs more has parts that should own their fields.</summary>
    [Fact]
    public void No_class_spreads_over_more_than_four_files()
    {
        Assert.Contains("Rum.Core.Council.CouncilMachine", PartialTypes(Sources));
        Assert.Empty(MoreOftenThan(FilesMax, PartialTypes(Sources)));
    }

    [Theory]
    [InlineData("public sealed unsafe partial class Big")]
    [InlineData("    partial struct Big")]
    [InlineData("internal partial record struct Big")]
    public void A_fifth_file_is_found_and_a_namesake_elsewhere_is_none(string declaration)
    {
        string[] four = [.. Enumerable.Repeat($"namespace Here;\n{declaration}", FilesMax)];
        Assert.Empty(MoreOftenThan(FilesMax, PartialTypes([.. four, $"namespace There;\n{declaration}"])));
        Assert.Equal(["Here.Big"], MoreOftenThan(FilesMax, PartialTypes([.. four, four[0]])));
    }

    private static IEnumerable<string> PartialTypes(string[] sources) =>
        from text in sources
        from type in PartialType().Matches(text)
        select $"{Namespace().Match(text).Groups[1]}.{type.Groups[1]}";

    private static IEnumerable<string> EventIds(string[] sources) =>
        sources.SelectMany(static text => EventId().Matches(text)).Select(static id => id.Groups[1].Value);

    private static string[] MoreOftenThan(int most, IEnumerable<string> names) =>
        [.. names.CountBy(static name => name).Where(name => name.Value > most).Select(static name => name.Key)];

    [GeneratedRegex(@"^ *\[LoggerMessage\((?:\s*|[^\]]*?EventId = )(\d+)", RegexOptions.Multiline)]
    private static partial Regex EventId();

    [GeneratedRegex(@"^[a-z ]*partial (?:(?:class|struct|record|interface) )+(\w+)", RegexOptions.Multiline)]
    private static partial Regex PartialType();

    [GeneratedRegex(@"^namespace ([\w.]+)", RegexOptions.Multiline)]
    private static partial Regex Namespace();
}
