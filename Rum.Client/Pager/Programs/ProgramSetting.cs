using Rum.Core;
using Rum.Core.Configuration;
using Rum.Pager.Telemetry;

namespace Rum.Pager.Programs;

/// <summary>A setting of a program in C; those that the servers have, too, are named and checked as theirs.</summary>
/// <param name="Key">Its name in the settings file, and behind "--".</param>
/// <param name="Argument">What its value is called in the help; empty for a switch.</param>
/// <param name="Help">One line for <c>--help</c>.</param>
/// <param name="Expected">What was expected instead of a text; null for one that is right.</param>
/// <param name="Library">The library's variable that it stands above, if any.</param>
internal sealed record ProgramSetting(
    string Key,
    string Argument,
    string Help,
    Func<string, string?> Expected,
    string? Library = null
)
{
    /// <summary>The port of the web pages where their address has none.</summary>
    public const int HttpPort = 7580;

    /// <summary>In the order of the help.</summary>
    public static readonly ProgramSetting[] All =
    [
        new("name", "text", "Only one instance with this name runs in the cluster at a time (default: none)", Any),
        new(
            "machines",
            "file",
            "The machines file (default: RUM_MACHINES, else the local development silo)",
            Any,
            "RUM_MACHINES"
        ),
        new("copies", "n", "Copies of each page (default: RUM_COPIES, else the cluster's)", Copies, "RUM_COPIES"),
        new("cache", "size", "Size of the local cache (default: RUM_CACHE, else 64M)", Cache, "RUM_CACHE"),
        new("stats", "", "Print statistics to stderr on exit", Switch),
        new("standby", "", "Wait while another instance has this name, and take over when it exits", Switch),
        new(
            "lease",
            "time",
            "How long it may be unresponsive before others can take its segments (default with a name: 2s)",
            Lease,
            "RUM_LEASE"
        ),
        new("http", "ip:port", "Address of the HTTP endpoints /health, /stats and /metrics (default off)", Http),
        new(
            "otlp",
            "url",
            "Export metrics and traces to an OpenTelemetry collector (default: RUM_OTLP)",
            Otlp,
            "RUM_OTLP"
        ),
        new(
            "log-level",
            "error|warn|info|debug",
            "Lowest level that is logged to stderr (default info)",
            OneOf("info", "error", "warn", "debug")
        ),
        new(
            "log-format",
            "text|json",
            "Log each message as a text line or as a JSON object (default text)",
            OneOf("text", "json")
        ),
    ];

    /// <summary>The settings file: an option, and no setting.</summary>
    public static readonly ProgramSetting Config = new(
        "config",
        "file",
        "Settings file: a JSON object with the names of the options",
        Any
    );

    /// <summary>Whether it takes no value on the command line.</summary>
    public bool IsSwitch => Argument.Length == 0;

    /// <summary>Its line in the help.</summary>
    public string Describe() => $"  --{$"{Key} {Argument}", -32} {Help}\n";

    private static string? Any(string text) => null;

    private static string? Switch(string text) =>
        bool.TryParse(text, out _) || text is "1" or "0" ? null : "true or false";

    private static Func<string, string?> OneOf(params string[] names) =>
        text => names.Contains(text) ? null : "one of " + string.Join(", ", names);

    private static string? Copies(string text) =>
        byte.TryParse(text, out byte copies) && copies is >= 1 and <= SiloSet.Max
            ? null
            : $"a number from 1 to {SiloSet.Max}";

    private static string? Cache(string text) =>
        ClientSettings.IsAuto(text) || ByteSize.TryParse(text, out long bytes) && bytes >= ClientSettings.CacheBytesMin
            ? null
            : $"{ByteSize.Expected}, at least {ByteSize.Format(ClientSettings.CacheBytesMin)}";

    private static string? Lease(string text) =>
        TimeSpanText.TryParse(text, out TimeSpan time) && time.TotalSeconds is >= 1 and <= 3600
            ? null
            : $"{TimeSpanText.Expected}, from 1s to 1h";

    private static string? Http(string text) =>
        text == "off" || Endpoint.TryParse(text, HttpPort, out _, out _, out _) ? null : "ip:port, or off";

    private static string? Otlp(string text) => Collector.Parse(text) is null ? Collector.Expected : null;
}
