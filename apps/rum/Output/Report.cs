using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Rum.Cli.Output;

/// <summary>Writes results to stdout: text for people or JSON for programs.</summary>
internal static class Report
{
    /// <summary>How many characters a line may have: those of the terminal; what is piped has no limit.</summary>
    public static int Width
    {
        get
        {
            if (Console.IsOutputRedirected)
                return TextTable.Unlimited;
            // Some terminals don't say.
            return Console.WindowWidth is > 0 and int width ? width : 80;
        }
    }

    /// <summary>A moment in milliseconds since 1970, as this machine's clock shows it.</summary>
    public static string LocalTime(long timeMs) =>
        $"{DateTimeOffset.FromUnixTimeMilliseconds(timeMs).LocalDateTime:yyyy-MM-dd HH:mm:ss}";

    /// <summary>
    /// A line that somebody should see first; what is piped stays plain, and so does a terminal whose user wants it
    /// (no-color.org).
    /// </summary>
    public static string Red(string line) =>
        Console.IsOutputRedirected || !string.IsNullOrEmpty(Environment.GetEnvironmentVariable("NO_COLOR"))
            ? line
            : $"\e[31m{line}\e[0m";

    public static void Json<T>(T value, JsonTypeInfo<T> type) =>
        Console.WriteLine(JsonSerializer.Serialize(value, type));

    /// <summary>A table; columns whose name starts with '>' are right-aligned.</summary>
    public static void Table(IReadOnlyList<Column> columns, IEnumerable<IReadOnlyList<string>> rows) =>
        Table(new TextTable(columns, rows));

    /// <summary>A table.</summary>
    public static void Table(TextTable table) => Write(table.Lines(Width));

    /// <summary>Lines.</summary>
    public static void Write(IEnumerable<string> lines)
    {
        foreach (string line in lines)
            Console.WriteLine(line);
    }
}
