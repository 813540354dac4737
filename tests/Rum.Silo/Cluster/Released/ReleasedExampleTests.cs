using System.Text.RegularExpressions;
using Rum.Cli;
using Rum.Tests;

namespace Rum.Cluster.Tests.Released;

/// <summary>The examples of the last release's manual are today's, so the tests of today's manual cover them.</summary>
public sealed partial class ReleasedExampleTests
{
    private static string[] Pages =>
        [
            Path.Combine(Repository.Root, "README.md"),
            .. Directory.GetFiles(Path.Combine(Repository.Root, "docs"), "*.md", SearchOption.AllDirectories),
        ];

    [Fact]
    public async Task Each_example_is_unchanged()
    {
        Needs.Program("git");
        string[] pages = ["README.md", "docs/using", "docs/operating"];
        using NativeProgram git = NativeProgram.Start(
            "git",
            [],
            ["-C", Repository.Root, "grep", "-h", "-I", "", ReleaseBuilds.Newest, "--", .. pages]
        );
        Assert.SkipUnless(
            await git.ExitAsync() == 0,
            $"this clone lacks commit {ReleaseBuilds.Newest}: git fetch --unshallow"
        );
        string[] released = ExamplesOf(git.Output);
        Assert.InRange(released.Length, 90, int.MaxValue);
        Assert.Empty(released.Except(Pages.Select(File.ReadAllText).SelectMany(ExamplesOf)));
    }

    /// <summary>Many need a cluster of several machines, or damage, so that no test runs them word for word.</summary>
    [Fact]
    public void Each_command_line_of_the_manual_is_accepted()
    {
        string[] lines =
        [
            .. from page in Pages
            from example in Example().Matches(File.ReadAllText(page).Replace("\\\n", " "))
            where example.Value.StartsWith("```sh", StringComparison.Ordinal)
            from line in example.Value.Split('\n')
            from command in Command().Matches(line.Split('#')[0])
            select command.Groups[1].Value.Replace("--cluster ID", $"--cluster {Guid.Empty}"),
        ];
        Assert.InRange(lines.Length, 60, int.MaxValue);
        Assert.Empty(
            lines.SelectMany(static line => RumCommand.Build().Parse(line).Errors.Select(it => $"{line}: {it}"))
        );
    }

    private static string[] ExamplesOf(string page) =>
        [.. Example().Matches(page).Select(static example => Incidental().Replace(example.Value, ""))];

    [GeneratedRegex("```.*?```", RegexOptions.Singleline)]
    private static partial Regex Example();

    // The arguments of rum, after variables or sudo, up to the shell's next operator.
    [GeneratedRegex(@"(?:^|[;&|(] *)(?:\w+=\S* +|sudo +)*(?:out/bin/)?rum +(.+?) *(?:$| \d?>|[<|;&)])")]
    private static partial Regex Command();

    // The release's number, what has become the default, a file that only the guide's test needs, comments and layout.
    [GeneratedRegex(
        """\b0\.\d\.0|_0\.\d\.0|--commit each|--copies 2|umask 077|"snapshot-[a-z-]+": \S+|touch \S+/use-key.*"""
            + """|echo \$! > kvs\.pid|(?<= )# .*|\s"""
    )]
    private static partial Regex Incidental();
}
