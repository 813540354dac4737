using System.Globalization;
using Rum.Silo.Configuration;

namespace Rum.Servers;

/// <summary>The settings of a server, by their names.</summary>
internal static class ServerSetting
{
    /// <summary>Those that every server has, with its <paramref name="own"/> among them.</summary>
    /// <param name="program">What it is called: "rum-kvs".</param>
    /// <param name="prefix">What its variables begin with.</param>
    /// <param name="name">The store's name where none is said.</param>
    /// <param name="port">Its usual port.</param>
    /// <param name="own">Key, argument and help.</param>
    public static SettingGroup Group(
        string program,
        string prefix,
        string name,
        int port,
        params IEnumerable<(string Key, string Argument, string Help)> own
    ) =>
        new(
            program,
            $"{program} --help",
            prefix,
            [
                .. from setting in ((string Key, string Argument, string Help)[])
                    [
                        (
                            "name",
                            "text",
                            $"The store's name, which identifies its data in the cluster (default {name})"
                        ),
                        (
                            "machines",
                            "file",
                            "The machines file (default: " + "RUM_MACHINES, else the local development silo)"
                        ),
                        ("bind", "ip", "The address to listen on (default 127.0.0.1)"),
                        ("port", "n", $"The port to listen on (default {port.ToString(CultureInfo.InvariantCulture)})"),
                        ("copies", "n", "Copies of each page; changes an existing store too (default: as the cluster)"),
                        .. own,
                        ("standby", "", "Wait while another server has this name, and take over when it exits"),
                        ("tls-cert", "file", "Enable TLS with this certificate: PEM, or PKCS#12 with its key"),
                        ("tls-key", "file", "The private key of a PEM certificate"),
                        (
                            "lease",
                            "time",
                            "How long it may be unresponsive before another server can take over (default 2s)"
                        ),
                        (
                            "http",
                            "ip:port",
                            "Address of the HTTP endpoints /health, /stats and /metrics; "
                                + "'off' for none (default: 127.0.0.1, port + 80)"
                        ),
                        (
                            "http-token",
                            "secret",
                            "Bearer token for the HTTP endpoints other than /health (default: none)"
                        ),
                        (
                            "otlp",
                            "url",
                            "Export metrics, and traces of calls to the silos, "
                                + "to an OpenTelemetry collector over HTTP: http://collector:4318 (default: none)"
                        ),
                        ("log-level", "error|warn|info|debug", "Lowest level that is logged to stderr (default info)"),
                        (
                            "log-format",
                            "text|json",
                            "Log each message as a text line or as a JSON object (default text)"
                        ),
                    ]
                select new Setting(setting.Key, setting.Argument, setting.Help, prefix),
            ]
        );
}
