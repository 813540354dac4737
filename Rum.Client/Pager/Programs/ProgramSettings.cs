using System.Net;
using Rum.Core.Configuration;
using Rum.Pager.Session;

namespace Rum.Pager.Programs;

/// <summary>
/// What a program in C is told by its first words, its variables and its settings file. They are gathered as a
/// server's; the first word that is no setting ends them, and the rest is the program's.
/// </summary>
internal sealed class ProgramSettings
{
    private const string NamedLease = "2s";

    private readonly SettingTexts _texts;
    private readonly List<string> _errors = [];

    /// <param name="program">What it is called: "rum-lua".</param>
    /// <param name="words">Its command line, without its own name.</param>
    public ProgramSettings(string program, string[] words)
    {
        Program = program;
        _texts = new SettingTexts(
            program,
            $"{program} --help",
            Prefix,
            Array.ConvertAll(ProgramSetting.All, static setting => setting.Key)
        );
        Dictionary<string, string> flags = ReadFlags(words);
        if (flags.Remove(ProgramSetting.Config.Key, out string? file))
            _texts.AddFile(file, File.ReadAllBytes);
        foreach (string name in Host.Variables())
            _texts.AddVariable(name, Environment.GetEnvironmentVariable(name) ?? "");
        foreach ((string key, string text) in flags)
            _texts.AddFlag(key, text);
        Check();
    }

    public string Program { get; }

    /// <summary>How many words were settings.</summary>
    public int Words { get; private set; }

    public bool AsksForHelp { get; private set; }

    /// <summary>What is wrong, a line each; what follows counts only where nothing is.</summary>
    public IReadOnlyList<string> Errors => _errors;

    /// <summary>Empty: it has none.</summary>
    public string Name => Text("name") ?? "";

    public bool Standby => IsOn("standby");

    public bool Stats => IsOn("stats");

    /// <summary>Where its web pages are; null: there are none.</summary>
    public IPEndPoint? Http =>
        Text("http") is { } text and not "off"
        && Endpoint.TryParse(text, ProgramSetting.HttpPort, out IPEndPoint address, out _, out _)
            ? address
            : null;

    public string LogLevel => Text("log-level") ?? "info";

    public bool LogJson => Text("log-format") == "json";

    private string Prefix => SettingTexts.VariableOf("", Program + "-");

    /// <summary>The help's lines about them.</summary>
    public string Describe() =>
        $"Settings; each can also be set in the --config file (without the dashes) or as a variable "
        + $"({Prefix}NAME).\nThe command line overrides the environment, which overrides the file:\n"
        + string.Concat(
            Array.ConvertAll([.. ProgramSetting.All, ProgramSetting.Config], static setting => setting.Describe())
        );

    /// <summary>Puts those that are the library's above its own variables.</summary>
    public void TellLibrary()
    {
        if (Name.Length > 0 && string.IsNullOrEmpty(ClientOverrides.Read("RUM_LEASE")))
            ClientOverrides.Set("RUM_LEASE", NamedLease);
        foreach (ProgramSetting setting in ProgramSetting.All)
        {
            if (setting.Library is { } variable && Text(setting.Key) is { } text)
                ClientOverrides.Set(variable, text);
        }
        if (Text("log-level") is { } level)
            ClientOverrides.Set("RUM_LOG", level);
    }

    private Dictionary<string, string> ReadFlags(string[] words)
    {
        Dictionary<string, string> flags = [];
        for (; Words < words.Length; Words++)
        {
            string[] parts = words[Words].Split('=', 2);
            ProgramSetting? setting = Array.Find([.. ProgramSetting.All, ProgramSetting.Config], one =>
                "--" + one.Key == parts[0]
            );
            if (parts is ["--help"])
                AsksForHelp = true;
            else if (setting is null)
                break;
            else if (parts is [_, var text])
                flags[setting.Key] = text;
            else if (setting.IsSwitch)
                flags[setting.Key] = "true";
            else if (Words + 1 < words.Length)
                flags[setting.Key] = words[++Words];
            else
                _errors.Add($"{parts[0]} needs a value. Expected: {setting.Help}");
        }
        return flags;
    }

    private void Check()
    {
        _errors.AddRange(_texts.Errors);
        foreach (ProgramSetting setting in ProgramSetting.All)
        {
            if (
                _texts.Values.TryGetValue(setting.Key, out (string Text, string Origin) said)
                && setting.Expected(said.Text) is { } expected
            )
                _errors.Add(SettingTexts.Wrong(setting.Key, said.Text, said.Origin, expected));
        }
        if (Standby && Name.Length == 0)
            _errors.Add("name: missing; --standby waits for the instance with the same --name to exit");
    }

    private string? Text(string key) =>
        _texts.Values.TryGetValue(key, out (string Text, string Origin) said) && said.Text.Length > 0
            ? said.Text
            : null;

    private bool IsOn(string key) => Text(key) == "1" || bool.TryParse(Text(key), out bool on) && on;
}
