using System.Text.RegularExpressions;

namespace Rum.Cluster.Tests.Documents;

public sealed class MakeHelpTests
{
    [Fact]
    public async Task ItListsEveryDescribedTarget()
    {
        Needs.Program("make");
        using NativeProgram make = NativeProgram.Start("make", [], "-C", Repository.Root, "help");
        Assert.True(await make.ExitAsync() == 0, make.Output);
        Assert.Equal(
            Targets(File.ReadAllText(Path.Combine(Repository.Root, "Makefile")), @"^(\S+):.* ## "),
            Targets(make.Output, @"^  make (\S+)")
        );
    }

    private static IEnumerable<string> Targets(string text, string pattern) =>
        Regex.Matches(text, pattern, RegexOptions.Multiline).Select(static match => match.Groups[1].Value);
}
