using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text.RegularExpressions;
using Rum.Core.Configuration;

namespace Rum.Cli.Output;

/// <summary>What is wrong with the words that were typed, and what was most likely meant.</summary>
internal static partial class UsageErrors
{
    /// <summary>A line each.</summary>
    public static IEnumerable<string> Of(ParseResult parsed)
    {
        Command command = parsed.CommandResult.Command;
        string? unknown = parsed.UnmatchedTokens.Count > 0 ? parsed.UnmatchedTokens[0] : null;
        if (unknown is not null)
        {
            // What stands behind it, as the value of a mistyped option, and what is missing for it, would only hide it.
            yield return Unknown(command, unknown);
            yield break;
        }
        foreach (ParseError error in parsed.Errors)
        {
            string message = DotnetType().Replace(error.Message, "");
            Option? option = command.Options.FirstOrDefault(one => message.EndsWith($" for option '{one.Name}'."));
            yield return option?.Description is { } what ? $"{message} Expected: {what}" : message;
        }
    }

    /// <summary>The line for a word that a command does not know.</summary>
    public static string Unknown(Command command, string word) =>
        $"unknown command or option '{word}'"
        + (ClosestName.Of(word, Known(command, word)) is { } name ? $"; did you mean {name}?" : "");

    private static IEnumerable<string> Known(Command command, string unknown) =>
        unknown.StartsWith('-')
            ? command.Options.Where(static option => !option.Hidden).Select(static option => option.Name)
            : command.Subcommands.Where(static one => !one.Hidden).Select(static one => one.Name);

    // Of no use to who typed the command.
    [GeneratedRegex(" as expected type '[^']*'")]
    private static partial Regex DotnetType();
}
