using Rum.Core.Configuration;

namespace Rum.Silo.Configuration;

/// <summary>A setting of a program: one name for the settings file, the environment and the command line.</summary>
/// <param name="Key">The name in the settings file: "memory".</param>
/// <param name="Argument">What its value is called in the help; empty for a switch, "secret" for a secret.</param>
/// <param name="Help">One line for <c>--help</c>.</param>
/// <param name="Prefix">What the program's variables begin with.</param>
internal record Setting(string Key, string Argument, string Help, string Prefix)
{
    /// <summary>The environment variable: RUM_SILO_MEMORY, RUM_SILO_LOG_FORMAT.</summary>
    public string Variable { get; } = SettingTexts.VariableOf(Prefix, Key);

    /// <summary>The flag: --memory.</summary>
    public string Flag { get; } = "--" + Key;

    /// <summary>Whether it takes no value on the command line.</summary>
    public bool IsSwitch => Argument.Length == 0;

    /// <summary>Whether others must not see this value of it.</summary>
    public virtual bool IsSecret(string value) => Argument == "secret";
}

/// <summary>All settings of a program.</summary>
/// <param name="Owner">Who has them, for messages: "a silo".</param>
/// <param name="Help">The command that lists them.</param>
/// <param name="Prefix">What the names of its variables begin with.</param>
/// <param name="All">In the order of the help.</param>
internal sealed record SettingGroup(string Owner, string Help, string Prefix, IReadOnlyList<Setting> All);

/// <summary>A setting's value as text, and where it came from, for messages.</summary>
internal readonly record struct SettingValue(string Text, string Origin);
