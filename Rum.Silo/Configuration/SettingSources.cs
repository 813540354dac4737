using System.Collections;
using Rum.Core.Configuration;

namespace Rum.Silo.Configuration;

/// <summary>Gathers settings as text: the settings file first, the environment over it, flags over both.</summary>
internal sealed class SettingSources(SettingGroup group)
{
    private readonly SettingTexts _texts = new(
        group.Owner,
        group.Help,
        group.Prefix,
        [.. group.All.Select(static setting => setting.Key)]
    );

    /// <summary>For a silo's settings.</summary>
    public SettingSources()
        : this(SiloSetting.Group) { }

    /// <summary>The last value of each key.</summary>
    public IReadOnlyDictionary<string, SettingValue> Values =>
        _texts.Values.ToDictionary(
            static said => said.Key,
            static said => new SettingValue(said.Value.Text, said.Value.Origin)
        );

    /// <summary>What could not be read, a line each.</summary>
    public IReadOnlyList<string> Errors => _texts.Errors;

    /// <summary>Takes a flag's value.</summary>
    public void AddFlag(Setting setting, string text) => _texts.AddFlag(setting.Key, text);

    /// <summary>Takes the value of a silo's flag.</summary>
    public void AddFlag(SiloSetting setting, string text) => AddFlag((Setting)setting, text);

    /// <summary>Takes every variable with the program's prefix; one that no setting has is an error.</summary>
    public void AddEnvironment(IDictionary environment)
    {
        foreach (DictionaryEntry entry in environment)
            _texts.AddVariable((string)entry.Key, (string?)entry.Value ?? "");
    }

    /// <summary>Takes a settings file: one flat JSON object, the values strings, numbers or truth values.</summary>
    public void AddFile(string path) => _texts.AddFile(path, File.ReadAllBytes);
}
