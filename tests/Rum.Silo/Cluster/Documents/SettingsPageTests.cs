using System.Text.RegularExpressions;
using Rum.Silo.Configuration;

namespace Rum.Cluster.Tests.Documents;

/// <summary>docs/reference/settings.md has the settings of <c>rum silo run</c>, in the words of its help.</summary>
public sealed class SettingsPageTests
{
    [Fact]
    public void EachSettingOfASiloStandsThere()
    {
        static string Cell(string text) => text.Replace("|", "\\|", StringComparison.Ordinal);
        IEnumerable<string> rows = File.ReadLines(Path.Combine(Repository.Root, "docs", "reference/settings.md"))
            .Where(static line =>
                line.StartsWith("| `--", StringComparison.Ordinal)
                && !line.StartsWith("| `--data DIR` |", StringComparison.Ordinal)
            );
        Assert.Equal(
            SiloSetting.All.Select(static one =>
                $"| `--{one.Key}{(one.Argument.Length > 0 ? " " : "")}{Cell(one.Argument)}` | {Cell(one.Help)} |"
            ),
            rows
        );
    }

    [Theory]
    [InlineData("rum-kvs", "using/kvs.md")]
    [InlineData("rum-s3", "using/s3.md")]
    public async Task AServersPageNamesEachOfItsOptions(string server, string page)
    {
        string program = Path.Combine(Repository.Root, "out", "bin", server);
        Needs.Installed(File.Exists(program), $"out/bin/{server} (run make)");
        using NativeProgram help = NativeProgram.Start(program, [], "--help");
        Assert.True(await help.ExitAsync() == 0, help.Output);
        string[] options = [.. Regex.Matches(help.Output, @"(?<=\n  )--[a-z0-9-]+").Select(static one => one.Value)];
        Assert.Contains("--port", options);
        string text = File.ReadAllText(Path.Combine(Repository.Root, "docs", page));
        Assert.Equal([], options.Except(["--version"]).Where(option => !Regex.IsMatch(text, $"{option}[ `]")));
    }

    [Fact]
    public void EachVariableOfAProgramStandsThere()
    {
        string source = File.ReadAllText(Path.Combine(Repository.Root, "Rum.Client/Pager/Common/Variables.cs"));
        IEnumerable<string> read = Regex
            .Matches(source[..source.IndexOf("];", StringComparison.Ordinal)], "\"(RUM_[A-Z_]+)\"")
            .Select(static name => name.Groups[1].Value);
        Assert.Equal(
            read.Order(),
            Regex
                .Matches(
                    File.ReadAllText(Path.Combine(Repository.Root, "docs", "reference/settings.md")),
                    @"^\| `(RUM_[A-Z_]+)` \|",
                    RegexOptions.Multiline
                )
                .Select(static row => row.Groups[1].Value)
                .Order()
        );
    }
}
