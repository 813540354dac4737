using System.Globalization;
using System.Net;
using Microsoft.Extensions.Logging;
using Rum.Core.Configuration;

namespace Rum.Silo.Configuration;

/// <summary>
/// Reads single settings out of texts. What is wrong is gathered: each error names its setting, where the value came
/// from and what was expected.
/// </summary>
internal abstract class SettingsReader(IReadOnlyDictionary<string, SettingValue> values)
{
    private readonly List<string> _errors = [];

    /// <summary>What is wrong, a line each.</summary>
    public IReadOnlyList<string> Errors => _errors;

    /// <summary>All texts by their keys.</summary>
    protected IReadOnlyDictionary<string, SettingValue> Values { get; } = values;

    /// <summary>Adds an error.</summary>
    protected void Add(string error) => _errors.Add(error);

    /// <summary>A whole number within bounds.</summary>
    protected int Count(string key, int otherwise, int min, int max)
    {
        if (!Values.TryGetValue(key, out SettingValue said))
            return otherwise;
        if (
            int.TryParse(said.Text, NumberStyles.None, CultureInfo.InvariantCulture, out int count)
            && count >= min
            && count <= max
        )
            return count;
        Wrong(key, said, $"a number from {min} to {max}");
        return otherwise;
    }

    /// <summary>A length of time; an hour at most, if nothing else is said.</summary>
    protected TimeSpan Time(string key, TimeSpan otherwise, TimeSpan min, string range, TimeSpan? max = null)
    {
        if (!Values.TryGetValue(key, out SettingValue said))
            return otherwise;
        if (
            TimeSpanText.TryParse(said.Text, out TimeSpan time)
            && time >= min
            && time <= (max ?? TimeSpan.FromHours(1))
        )
            return time;
        Wrong(key, said, $"{TimeSpanText.Expected}, {range}");
        return default;
    }

    /// <summary>An address with or without its port.</summary>
    protected IPEndPoint? Address(string key, int defaultPort)
    {
        SettingValue said = Values[key];
        if (Endpoint.TryParse(said.Text.AsSpan().Trim(), defaultPort, out IPEndPoint endpoint, out string error, out _))
            return endpoint;
        Add($"{key}: {error} (from {said.Origin})");
        return null;
    }

    /// <summary>The address of a collector of OpenTelemetry; null: none is said.</summary>
    protected Uri? Collector(string key)
    {
        if (!Values.TryGetValue(key, out SettingValue said))
            return null;
        Uri.TryCreate(said.Text, UriKind.Absolute, out Uri? collector);
        if (collector?.Scheme is "http" or "https")
            return collector;
        Wrong(key, said, "an address such as http://collector:4318");
        return null;
    }

    /// <summary>Whether something is on.</summary>
    protected bool Switch(string key)
    {
        if (!Values.TryGetValue(key, out SettingValue said))
            return false;
        if (bool.TryParse(said.Text, out bool on))
            return on;
        if (said.Text is "1" or "0")
            return said.Text == "1";
        Wrong(key, said, "true or false");
        return false;
    }

    /// <summary>One of several names.</summary>
    protected T Choice<T>(string key, T otherwise, params ReadOnlySpan<(string Name, T Value)> choices)
    {
        if (!Values.TryGetValue(key, out SettingValue said))
            return otherwise;
        string names = "";
        foreach ((string name, T value) in choices)
        {
            if (name == said.Text)
                return value;
            names += (names.Length == 0 ? "" : ", ") + name;
        }
        Wrong(key, said, "one of " + names);
        return otherwise;
    }

    /// <summary>The setting log-level, which every program has.</summary>
    protected LogLevel ReadLogLevel() =>
        Choice(
            "log-level",
            LogLevel.Information,
            ("info", LogLevel.Information),
            ("error", LogLevel.Error),
            ("warn", LogLevel.Warning),
            ("debug", LogLevel.Debug)
        );

    /// <summary>Whether the setting log-format asks for JSON.</summary>
    protected bool ReadLogJson() => Choice("log-format", false, ("text", false), ("json", true));

    /// <summary>A text; null where it is missing or empty.</summary>
    protected string? Text(string key) =>
        Values.TryGetValue(key, out SettingValue said) && said.Text.Length > 0 ? said.Text : null;

    /// <summary>Adds an error about a value.</summary>
    protected void Wrong(string key, SettingValue said, string expected) =>
        Add(SettingTexts.Wrong(key, said.Text, said.Origin, expected));
}
