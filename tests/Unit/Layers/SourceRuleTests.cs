using System.Text.RegularExpressions;
using Rum.Cluster.Tests;

namespace Rum.Unit.Tests.Layers;

/// <summary>Rules for all C# sources that the compiler doesn't check.</summary>
public sealed partial class SourceRuleTests
{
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

    private static IEnumerable<string> EventIds(string[] sources) =>
        sources.SelectMany(static text => EventId().Matches(text)).Select(static id => id.Groups[1].Value);

    private static string[] MoreOftenThan(int most, IEnumerable<string> names) =>
        [.. names.CountBy(static name => name).Where(name => name.Value > most).Select(static name => name.Key)];

    [GeneratedRegex(@"^ *\[LoggerMessage\((?:\s*|[^\]]*?EventId = )(\d+)", RegexOptions.Multiline)]
    private static partial Regex EventId();
}
