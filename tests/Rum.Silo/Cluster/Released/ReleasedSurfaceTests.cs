using System.CommandLine;
using Rum.Cli;

namespace Rum.Cluster.Tests.Released;

/// <summary>
/// Every C function and command line of a release still exists. A release's folder has functions.c, what its headers
/// declared, and commands.txt, each command of <c>rum</c> with its options. Neither is ever edited. The .NET API is
/// tracked in each library's PublicAPI.Shipped.txt.
/// </summary>
public sealed class ReleasedSurfaceTests
{
    [Theory]
    [MemberData(nameof(ReleasedTests.Releases), MemberType = typeof(ReleasedTests))]
    public void The_functions_are_declared_as_they_were_and_exported(string release)
    {
        using var directory = new TemporaryDirectory();
        string source = Path.Combine(ReleasedTests.Folder, release, "functions.c");
        Assert.True(File.Exists(NativeProgram.Compile(source, directory)));
    }

    [Theory]
    [MemberData(nameof(ReleasedTests.Releases), MemberType = typeof(ReleasedTests))]
    public void The_commands_take_the_options_that_they_took(string release)
    {
        RootCommand root = RumCommand.Build();
        foreach (string line in Read(release, "commands.txt").Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            // The benchmark suite is not shipped any more; the changelog has the upgrade step.
            if (line.StartsWith("rum bench", StringComparison.Ordinal))
                continue;
            Command? command = root;
            foreach (string word in line.Split(' ').Skip(1))
            {
                if (word[0] != '-')
                    command = command?.Subcommands.FirstOrDefault(one =>
                        one.Name == word || one.Aliases.Contains(word)
                    );
                bool known =
                    command is not null
                    && (word[0] != '-' || command.Options.Any(one => one.Name == word || one.Aliases.Contains(word)));
                Assert.True(known, $"{word} is gone from: {line}");
            }
        }
    }

    private static string Read(params string[] path) => File.ReadAllText(Path.Combine([ReleasedTests.Folder, .. path]));
}
