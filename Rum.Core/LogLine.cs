using System.Globalization;
using System.Text;
using System.Text.Json;

namespace Rum.Core;

/// <summary>A message in the log of a silo, a server or <c>rum-lua</c>.</summary>
/// <param name="Time">When, in UTC.</param>
/// <param name="Level">"error", "warn", "info" or "debug".</param>
/// <param name="Category">Who says it.</param>
/// <param name="Event">What kind of message it is; null: it has no name.</param>
/// <param name="Message">For a person.</param>
/// <param name="Exception">What was thrown, if anything.</param>
internal readonly record struct LogLine(
    DateTimeOffset Time,
    string Level,
    string Category,
    string? Event,
    string Message,
    Exception? Exception = null
)
{
    /// <summary>As one short line.</summary>
    public string ToText()
    {
        string time = Time.ToString("HH:mm:ss.fff", CultureInfo.InvariantCulture);
        string tail = Exception is null ? "" : $": {Exception.Message}";
        return $"{time} {Level, -5} {Message}{tail}".ReplaceLineEndings(" ");
    }

    /// <summary>As one JSON object, in one line.</summary>
    public string ToJson()
    {
        using var bytes = new MemoryStream();
        using (var writer = new Utf8JsonWriter(bytes))
        {
            writer.WriteStartObject();
            writer.WriteString("time", Time);
            writer.WriteString("level", Level);
            writer.WriteString("category", Category);
            if (Event is not null)
                writer.WriteString("event", Event);
            writer.WriteString("message", Message);
            if (Exception is not null)
                writer.WriteString("exception", Exception.ToString());
            writer.WriteEndObject();
        }
        return Encoding.UTF8.GetString(bytes.GetBuffer(), 0, (int)bytes.Length);
    }
}
