using System.Text.RegularExpressions;

namespace Rum.Unit.Tests.Layers;

/// <summary>A test is skipped because of the machine (<see cref="Needs"/>), never because of what RUM did.</summary>
public sealed partial class SkipRuleTests
{
    [Fact]
    public void No_skip_passes_on_an_exception_or_a_programs_output() =>
        Assert.Empty(
            from file in Directory.GetFiles(Path.Combine(Repository.Root, "tests"), "*.cs", SearchOption.AllDirectories)
            where !file.EndsWith($"{nameof(SkipRuleTests)}.cs")
            from skip in SkipWithOutput().Matches(File.ReadAllText(file))
            select $"{Path.GetFileName(file)}: {skip.Value}"
        );

    [Theory]
    [InlineData("Assert.Skip(e.Message);", true)]
    [InlineData("Assert.SkipWhen(\nprogram.Said.Contains(word), reason);", true)]
    [InlineData("Assert.Skip(\"no IPv6\"); Log(e.Message);", false)]
    public void Such_a_skip_is_found(string source, bool found) =>
        Assert.Equal(found, SkipWithOutput().IsMatch(source));

    [GeneratedRegex(@"Assert\.Skip\w*\([^;]*\b(Message|Said|Output|Errors)\b")]
    private static partial Regex SkipWithOutput();
}
