using System.Text.RegularExpressions;

namespace Rum.Unit.Tests.Layers;

/// <summary>Rules for all sources that neither compiler nor formatter checks.</summary>
public sealed partial class SourceRuleTests
{
    private const int FilesMax = 4;
    private const int LineMax = 120;
    private const string RawQuotes = "\"\"\"";

    private static readonly string[] Sources = [.. Files("*.cs").Select(File.ReadAllText)];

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

    /// <summary>The others read the messages of .NET and of Redis, which give no code.</summary>
    [Fact]
    public void Only_one_file_decides_by_the_words_of_our_messages() =>
        Assert.Equal(
            ["RdbExport.cs", "ReleasedWording.cs", "ResourceLimits.cs", "TransferCommands.cs"],
            Files("*.cs")
                .Where(static file =>
                    Path.GetRelativePath(Repository.Root, file).Split('/')[0] is not ("tests" or "bench")
                )
                .Where(static file => ReadsWords().IsMatch(File.ReadAllText(file)))
                .Select(Path.GetFileName)
                .Order()
        );

    /// <summary>A class that needs more has parts that should own their fields.</summary>
    [Fact]
    public void No_class_spreads_over_more_than_four_files()
    {
        Assert.Contains("Rum.Silo.StateMachine.CouncilMachine", PartialTypes(Sources));
        Assert.Empty(MoreOftenThan(FilesMax, PartialTypes(Sources)));
    }

    [Fact]
    public void No_class_spreads_over_folders()
    {
        IEnumerable<string> oncePerFolder = Files("*.cs")
            .GroupBy(Path.GetDirectoryName, File.ReadAllText)
            .SelectMany(static folder => PartialTypes([.. folder]).Distinct());
        Assert.Empty(MoreOftenThan(1, oncePerFolder));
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

    /// <summary>The formatter breaks neither strings nor comments, and knows no C.</summary>
    [Theory]
    [InlineData("*.cs")]
    [InlineData("*.c")]
    [InlineData("*.h")]
    public void No_line_is_longer_than_120_characters(string pattern)
    {
        Assert.NotEmpty(Files(pattern));
        string found = string.Join(
            '\n',
            from file in Files(pattern)
            from line in LongLines(File.ReadAllLines(file))
            select $"{Path.GetRelativePath(Repository.Root, file)}:{line}"
        );
        Assert.True(found.Length == 0, $"These lines have more than {LineMax} characters:\n{found}");
    }

    [Fact]
    public void A_long_line_is_found_unless_it_is_a_raw_string()
    {
        string full = new('x', LineMax),
            over = full + "x";
        Assert.Equal([2, 7], LongLines([full, over, RawQuotes, over, RawQuotes, RawQuotes + over + RawQuotes, over]));
    }

    internal static IEnumerable<string> Files(string pattern) =>
        ((string[])["Rum.*", "apps", "bench", "include", "tests"])
            .SelectMany(static folder => Directory.GetDirectories(Repository.Root, folder))
            .SelectMany(folder => Directory.GetFiles(folder, pattern, SearchOption.AllDirectories))
            // What a release had stays as it was.
            .Where(static file => Path.GetFileName(Path.GetDirectoryName(Path.GetDirectoryName(file))) != "Released");

    // A raw string is text of another language, in which a break may mean something.
    private static IEnumerable<int> LongLines(string[] lines)
    {
        bool raw = false;
        for (int i = 0; i < lines.Length; i++)
        {
            int quotes = lines[i].AsSpan().Count(RawQuotes);
            if (lines[i].Length > LineMax && !raw && quotes == 0)
                yield return i + 1;
            raw ^= quotes % 2 == 1;
        }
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

    [GeneratedRegex(@"\b(Message|Reason)\s*(\.(StartsWith|EndsWith|Contains)\(|(==|!=|is) (""[^""]|[A-Z]\w+\.))")]
    private static partial Regex ReadsWords();
}
