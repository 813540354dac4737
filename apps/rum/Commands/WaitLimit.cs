using System.CommandLine;
using Rum.Core.Configuration;

namespace Rum.Cli.Commands;

/// <summary>The option <c>--for</c> of the commands that wait.</summary>
internal static class WaitLimit
{
    public static Option<string> NewOption() =>
        new("--for") { Description = "Exit with 1 after this long (default: no limit)", HelpName = "time" };

    public static TimeSpan Read(ParseResult parsed, Option<string> option)
    {
        TimeSpan limit = TimeSpan.MaxValue;
        if (parsed.GetValue(option) is { } text && !TimeSpanText.TryParse(text, out limit))
            throw new CommandFailedException(
                ExitCode.Usage,
                $"--for: '{text}' is invalid; expected {TimeSpanText.Expected}"
            );
        return limit;
    }
}
