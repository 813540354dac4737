using System.Text.RegularExpressions;
using Rum.Tests;

namespace Rum.Cluster.Tests.Released;

/// <summary>The examples of the last release's manual are today's, so the tests of today's manual cover them.</summary>
public sealed partial class ReleasedExampleTests
{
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
        string[] files =
        [
            Path.Combine(Repository.Root, "README.md"),
            .. Directory.GetFiles(Path.Combine(Repository.Root, "docs"), "*.md", SearchOption.AllDirectories),
        ];
        string[] released = ExamplesOf(git.Output);
        Assert.InRange(released.Length, 90, int.MaxValue);
        Assert.Empty(released.Except(files.Select(File.ReadAllText).SelectMany(ExamplesOf)));
    }

    private static string[] ExamplesOf(string page) =>
        [.. Example().Matches(page).Select(static example => Incidental().Replace(example.Value, ""))];

    [GeneratedRegex("```.*?```", RegexOptions.Singleline)]
    private static partial Regex Example();

    // The release's number, what has become the default, a file that only the guide's test needs, and the layout.
    [GeneratedRegex(
        """\b0\.\d\.0|_0\.\d\.0|--commit each|--copies 2|umask 077|"snapshot-[a-z-]+": \S+|touch \S+/use-key.*"""
            + """|echo \$! > kvs\.pid|\s"""
    )]
    private static partial Regex Incidental();
}
