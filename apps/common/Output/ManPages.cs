using System.CommandLine;
using System.CommandLine.Invocation;
using System.Text;

namespace Rum.Cli.Output;

/// <summary>
/// Writes manual pages of the commands, in the language of man(7), into a directory: <c>rum [man:DIRECTORY]</c>. They
/// say what <c>--help</c> says, since both are made of the same texts.
/// </summary>
internal sealed class ManPages(string program) : SynchronousCommandLineAction
{
    private const int Section = 1;

    public static void AddTo(RootCommand root, string program) =>
        root.Directives.Add(new Directive("man") { Action = new ManPages(program) });

    /// <summary>
    /// A page of the program, and one of each of its commands with all that is below that: man finds rum-silo for "man
    /// rum silo".
    /// </summary>
    public override int Invoke(ParseResult parseResult)
    {
        string directory = parseResult.Tokens[0].Value.Trim('[', ']')["man:".Length..];
        Directory.CreateDirectory(directory);
        Command root = parseResult.RootCommandResult.Command;
        Command[] below = [.. root.Subcommands.Where(static command => !command.Hidden)];
        Write(program, root, text =>
        {
            Describe(text, program, root);
            if (below.Length == 0)
                return;
            text.AppendLine(".SH COMMANDS");
            foreach (Command command in below)
                Item(text, $"{program} {command.Name}", command.Description);
        });
        foreach (Command command in below)
            Write($"{program}-{command.Name}", command, text =>
                DescribeAll(text, $"{program} {command.Name}", command)
            );
        return ExitCode.Ok;

        void Write(string name, Command command, Action<StringBuilder> describe)
        {
            var text = new StringBuilder().AppendLine(
                $".TH {name.ToUpperInvariant()} {Section} \"\" \"RUM "
                    + $"{typeof(ManPages).Assembly.GetName().Version!.ToString(3)}\" \"RUM\""
            );
            text.AppendLine(".SH NAME").AppendLine($"{Escape(name)} \\- {Escape(FirstSentence(command))}");
            describe(text);
            if (command != root)
                text.AppendLine(".SH SEE ALSO").AppendLine($".BR {Escape(program)} ({Section})");
            else if (below.Length > 0)
                text.AppendLine(".SH SEE ALSO")
                    .AppendLine(
                        string.Join(",\n", below.Select(one => $".BR {Escape($"{program}-{one.Name}")} ({Section})"))
                    );
            File.WriteAllText(Path.Combine(directory, $"{name}.{Section}"), text.ToString());
        }
    }

    private static void DescribeAll(StringBuilder text, string path, Command command)
    {
        if (command.Subcommands.Count == 0)
        {
            Describe(text, path, command);
            return;
        }
        foreach (Command below in command.Subcommands.Where(static command => !command.Hidden))
            DescribeAll(text, $"{path} {below.Name}", below);
    }

    private static void Describe(StringBuilder text, string path, Command command)
    {
        text.AppendLine($".SH {Escape(path)}");
        text.AppendLine($".B {Escape(path)}")
            .AppendLine(
                Escape(
                    string.Join(
                        ' ',
                        [
                            .. command.Arguments.Where(static one => !one.Hidden).Select(static one => $"<{one.Name}>"),
                            "[options]",
                        ]
                    )
                )
            );
        text.AppendLine(".PP").AppendLine(Escape(command.Description));
        foreach (Argument argument in command.Arguments.Where(static one => !one.Hidden))
            Item(text, $"<{argument.Name}>", argument.Description);
        foreach (Option option in command.Options.Where(static one => !one.Hidden))
        {
            string names = string.Join(
                ", ",
                [
                    .. option.Aliases.Where(static alias => alias.StartsWith('-')).Order(StringComparer.Ordinal),
                    option.Name,
                ]
            );
            Item(text, option.HelpName is { } value ? $"{names} <{value}>" : names, option.Description);
        }
        if (command is not IExamples { Examples.Count: > 0 } with)
            return;
        text.AppendLine(".PP").AppendLine("Examples:").AppendLine(".PP").AppendLine(".nf").AppendLine(".RS 4");
        foreach (string example in with.Examples)
            text.AppendLine(Escape(example));
        text.AppendLine(".RE").AppendLine(".fi");
    }

    private static void Item(StringBuilder text, string name, string? description) =>
        text.AppendLine(".TP").AppendLine($".B {Escape(name)}").AppendLine(Escape(description));

    private static string FirstSentence(Command command) => (command.Description ?? "").Split(". ")[0].TrimEnd('.');

    // A dot or an apostrophe at its beginning would make a line an instruction; a plain minus is a hyphen that can't be
    // copied into a shell.
    private static string Escape(string? text)
    {
        string escaped = (text ?? "").Replace("\\", "\\e").Replace("-", "\\-").Replace("\"", "\\(dq");
        return escaped.StartsWith('.') || escaped.StartsWith('\'') ? "\\&" + escaped : escaped;
    }
}
