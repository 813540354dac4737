using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Rum.Core.Configuration;

/// <summary>
/// Reads "ip[:port]"; IPv6 stands in brackets where a port follows. A host's name is read, too, where the caller can
/// find its addresses.
/// </summary>
internal static class Endpoint
{
    /// <summary>The port of a silo unless something else is said.</summary>
    public const int DefaultPort = 7400;

    private const int NameMax = 253,
        LabelMax = 63;

    /// <summary>
    /// Reads an address; on failure <paramref name="error"/> says what is wrong and <paramref name="at"/> where
    /// (0-based).
    /// </summary>
    public static bool TryParse(
        ReadOnlySpan<char> text,
        int defaultPort,
        out IPEndPoint endpoint,
        out string error,
        out int at
    )
    {
        endpoint = new IPEndPoint(IPAddress.None, 0);
        if (!TryParse(text, defaultPort, names: false, out IPAddress? address, out _, out int port, out error, out at))
            return false;
        endpoint = new IPEndPoint(address!, port);
        return true;
    }

    /// <summary>
    /// Reads an address or, if <paramref name="names"/>, a host's name, which is then in <paramref name="name"/>, and
    /// <paramref name="address"/> is null.
    /// </summary>
    public static bool TryParse(
        ReadOnlySpan<char> text,
        int defaultPort,
        bool names,
        out IPAddress? address,
        out string name,
        out int port,
        out string error,
        out int at
    )
    {
        (address, name, port, error, at) = (null, "", defaultPort, "", 0);
        if (text.IsEmpty)
        {
            error = names ? "an IP address or host name is missing" : "an IP address is missing";
            return false;
        }

        ReadOnlySpan<char> host = text;
        bool hasPort = false;
        int portAt = 0;
        if (text[0] == '[')
        {
            int close = text.IndexOf(']');
            if (close < 0)
            {
                at = text.Length;
                error = "']' is missing after the IPv6 address";
                return false;
            }
            host = text[1..close];
            if (close + 1 < text.Length)
            {
                if (text[close + 1] != ':')
                {
                    at = close + 1;
                    error = "expected ':port' after ']'";
                    return false;
                }
                hasPort = true;
                portAt = close + 2;
            }
        }
        else if (text.Count(':') == 1)
        {
            int colon = text.IndexOf(':');
            hasPort = true;
            portAt = colon + 1;
            host = text[..colon];
        }

        if (!IsWholeAddress(host, out address))
        {
            address = null;
            if (!names || !IsHostName(host))
            {
                error =
                    $"'{host}' is not an IP address{(names ? " or host name" : "")}; "
                    + "expected one such as 10.0.0.1 or [fd00::1]";
                return false;
            }
            name = host.ToString();
        }
        ReadOnlySpan<char> said = text[portAt..];
        if (!hasPort || TryPort(said, out port))
            return true;
        at = portAt;
        error = $"'{said}' is not a port; expected a number from 1 to 65535";
        return false;
    }

    /// <summary>Reads a port.</summary>
    public static bool TryPort(ReadOnlySpan<char> text, out int port) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out port) && port is >= 1 and <= 65535;

    // IPAddress.TryParse takes "1" and "10.1" for addresses, and reads 010 as 8: a typing error, or numbers filled up
    // to columns, would become a wrong address.
    private static bool IsWholeAddress(ReadOnlySpan<char> host, out IPAddress? address) =>
        IPAddress.TryParse(host, out address)
        && (address.AddressFamily == AddressFamily.InterNetworkV6 || host.SequenceEqual(address.ToString()));

    // As RFC 1123 has it, with the underscores that containers' names have. The last label isn't a number, so that no
    // mistyped address is a name.
    private static bool IsHostName(ReadOnlySpan<char> host)
    {
        if (host.EndsWith('.'))
            host = host[..^1];
        if (host.Length > NameMax)
            return false;
        ReadOnlySpan<char> last = default;
        foreach (Range range in host.Split('.'))
        {
            last = host[range];
            if (last.Length is 0 or > LabelMax || last[0] == '-' || last[^1] == '-')
                return false;
            foreach (char letter in last)
            {
                if (!char.IsAsciiLetterOrDigit(letter) && letter is not ('-' or '_'))
                    return false;
            }
        }
        return last.ContainsAnyExceptInRange('0', '9') && !last.StartsWith("0x", StringComparison.OrdinalIgnoreCase);
    }
}
