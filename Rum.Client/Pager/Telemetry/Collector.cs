using System.Globalization;

namespace Rum.Pager.Telemetry;

/// <summary>
/// Where a collector of OpenTelemetry takes messages by HTTP.
/// Not over TLS: that would bring its libraries into the program.
/// </summary>
/// <param name="Host">A name or an address.</param>
/// <param name="Port">Its port.</param>
/// <param name="Path">What comes before /v1/metrics, often nothing.</param>
internal sealed record Collector(string Host, ushort Port, string Path)
{
    /// <summary>How it is written, for messages.</summary>
    public const string Expected = "http://host:port";

    private const string Scheme = "http://";
    private const ushort UsualPort = 4318;

    /// <summary>Reads http://host[:port][/path].</summary>
    public static Collector? Parse(string text)
    {
        if (!text.StartsWith(Scheme, StringComparison.Ordinal) || text.Any(static letter => letter <= ' '))
            return null;
        string rest = text[Scheme.Length..];
        int slash = rest.IndexOf('/', StringComparison.Ordinal);
        (string place, string path) = slash < 0 ? (rest, "") : (rest[..slash], rest[slash..].TrimEnd('/'));
        int colon = place.IndexOf(':', place.LastIndexOf(']') + 1);
        string host = (colon < 0 ? place : place[..colon]).Trim('[', ']');
        if (host.Length == 0)
            return null;
        if (colon < 0)
            return new Collector(host, UsualPort, path);
        string digits = place[(colon + 1)..];
        return ushort.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out ushort port) && port != 0
            ? new Collector(host, port, path)
            : null;
    }

    /// <inheritdoc/>
    public override string ToString() =>
        $"{Scheme}{(Host.Contains(':', StringComparison.Ordinal) ? $"[{Host}]" : Host)}:{Port}{Path}";
}
