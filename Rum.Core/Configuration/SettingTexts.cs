using System.Text;
using System.Text.Json;

namespace Rum.Core.Configuration;

/// <summary>
/// A program's settings as texts, each with where it came from. What is added later wins: add the settings file first,
/// then the environment, then the flags.
/// </summary>
/// <param name="owner">Who has them, for messages: "a silo".</param>
/// <param name="help">The command that lists them.</param>
/// <param name="prefix">What the names of their variables begin with.</param>
/// <param name="keys">Their names in the settings file.</param>
internal sealed class SettingTexts(string owner, string help, string prefix, IReadOnlyList<string> keys)
{
    private readonly Dictionary<string, (string Text, string Origin)> _values = [];
    private readonly List<string> _errors = [];

    /// <summary>The last value of each key.</summary>
    public IReadOnlyDictionary<string, (string Text, string Origin)> Values => _values;

    /// <summary>What could not be read, a line each.</summary>
    public IReadOnlyList<string> Errors => _errors;

    /// <summary>The environment variable of a setting: RUM_SILO_LOG_FORMAT.</summary>
    public static string VariableOf(string prefix, string key) => prefix + key.ToUpperInvariant().Replace('-', '_');

    /// <summary>The error about a value.</summary>
    public static string Wrong(string key, string text, string origin, string expected) =>
        $"{key}: '{text}' (from {origin}) is invalid; expected {expected}";

    /// <summary>Takes a flag's value.</summary>
    public void AddFlag(string key, string text) => _values[key] = (text, "--" + key);

    /// <summary>
    /// Takes a variable if it has the prefix; one that no setting has is an error then, because it is most likely a
    /// typing error.
    /// </summary>
    public void AddVariable(string name, string text)
    {
        if (!name.StartsWith(prefix, StringComparison.Ordinal))
            return;
        if (keys.FirstOrDefault(key => VariableOf(prefix, key) == name) is { } known)
            _values[known] = (text, name);
        else
            _errors.Add(
                $"environment variable {name} is not a setting of {owner}; "
                    + Meant(name, keys.Select(key => VariableOf(prefix, key)))
            );
    }

    /// <summary>Takes a settings file: one flat JSON object, the values strings, numbers or truth values.</summary>
    public void AddFile(string path, Func<string, byte[]> read)
    {
        try
        {
            string saved = SavedText.Decode(read(path), out bool isUtf);
            using JsonDocument document = JsonDocument.Parse(
                saved,
                new JsonDocumentOptions { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip }
            );
            if (document.RootElement.ValueKind != JsonValueKind.Object)
            {
                _errors.Add($"{path}: expected a JSON object such as {{ \"memory\": \"4G\" }}");
                return;
            }
            foreach (JsonProperty property in document.RootElement.EnumerateObject())
                AddProperty(path, property, isUtf);
        }
        catch (JsonException e)
        {
            _errors.Add(
                $"{path}:{e.LineNumber + 1}:{e.BytePositionInLine + 1}: not JSON; "
                    + "expected an object such as { \"memory\": \"4G\" }"
            );
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            _errors.Add($"cannot read the settings file {path}: {e.Message}");
        }
    }

    private void AddProperty(string path, JsonProperty property, bool isUtf)
    {
        if (!keys.Contains(property.Name))
        {
            _errors.Add($"{path}: '{property.Name}' is not a setting of {owner}; {Meant(property.Name, keys)}");
            return;
        }
        string? text = property.Value.ValueKind switch
        {
            JsonValueKind.String => property.Value.GetString(),
            JsonValueKind.Number => property.Value.GetRawText(),
            JsonValueKind.True => "true",
            JsonValueKind.False => "false",
            _ => null,
        };
        if (text is null)
            _errors.Add($"{path}: '{property.Name}' must be a string, a number, true or false");
        else if (!isUtf && !Ascii.IsValid(text))
            _errors.Add(
                $"{path}: '{property.Name}' contains characters in a legacy encoding, which may be "
                    + $"read as '{text}'; save the file as UTF-8"
            );
        else
            _values[property.Name] = (text, path);
    }

    private string Meant(string name, IEnumerable<string> known) =>
        $"{(ClosestName.Of(name, known) is { } meant ? $"did you mean {meant}? See" : "see")}: {help}";
}
