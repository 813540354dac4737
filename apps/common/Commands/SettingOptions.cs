using System.CommandLine;
using Rum.Silo.Configuration;

namespace Rum.Cli.Commands;

/// <summary>The options of a command that are settings, which a file and the environment can have, too.</summary>
internal sealed class SettingOptions
{
    private readonly SettingGroup _group;
    private readonly Option<string?> _file = new("--config")
    {
        Description = "Settings file: a JSON object with the names of the options",
        HelpName = "file",
    };
    private readonly List<(Setting Setting, Option<string?> Option)> _values = [];
    private readonly List<(Setting Setting, Option<bool> Option)> _switches = [];

    /// <summary>Gives a command an option for each setting, and one for the file.</summary>
    public SettingOptions(Command command, SettingGroup group)
    {
        _group = group;
        foreach (Setting setting in group.All)
        {
            if (setting.IsSwitch)
            {
                var option = new Option<bool>(setting.Flag) { Description = setting.Help };
                _switches.Add((setting, option));
                command.Options.Add(option);
            }
            else
            {
                var option = new Option<string?>(setting.Flag)
                {
                    Description = setting.Help,
                    HelpName = setting.Argument,
                };
                _values.Add((setting, option));
                command.Options.Add(option);
            }
        }
        command.Options.Add(_file);
    }

    /// <summary>Says that a secret stands where it is none, and the <paramref name="better"/> way.</summary>
    public static void WarnOfSecret(string flag, string better) =>
        Console.Error.WriteLine($"warning: every user of this machine can read {flag}; use {better} instead");

    /// <summary>What was said: the command line wins, then the environment.</summary>
    public SettingSources Read(ParseResult parsed)
    {
        var sources = new SettingSources(_group);
        if (parsed.GetValue(_file) is { } path)
            sources.AddFile(path);
        sources.AddEnvironment(Environment.GetEnvironmentVariables());
        foreach ((Setting setting, Option<string?> option) in _values)
        {
            if (parsed.GetValue(option) is not { } text)
                continue;
            sources.AddFlag(setting, text);
            if (text.Length > 0 && setting.IsSecret(text))
                WarnOfSecret(setting.Flag, $"{setting.Variable} or the --config file");
        }
        foreach ((Setting setting, Option<bool> option) in _switches)
        {
            if (parsed.GetResult(option) is { Implicit: false })
                sources.AddFlag(setting, parsed.GetValue(option) ? "true" : "false");
        }
        return sources;
    }
}
