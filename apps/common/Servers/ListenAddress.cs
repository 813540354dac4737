using System.Net;
using System.Net.Sockets;
using Rum.Cli;
using Rum.FastPath.Linux;
using Rum.Silo;

namespace Rum.Servers;

/// <summary>Where clients are to reach a server.</summary>
internal static class ListenAddress
{
    /// <summary>
    /// What --bind means here. [::] is all addresses of both families. 0.0.0.0 is too on a machine that others reach
    /// only by IPv6; elsewhere it stays IPv4, for which the firewall may have been written.
    /// </summary>
    public static IPAddress Of(IPAddress bind) =>
        bind.Equals(IPAddress.IPv6Any) || (bind.Equals(IPAddress.Any) && IsIPv6Only())
            ? ListeningSockets.AllAddresses
            : bind;

    /// <summary>
    /// Refuses one that can't be had. Asked when the store is this server's and before anything is made of it: a server
    /// that ends gives back both together, so whoever takes its place finds the address free.
    /// </summary>
    public static void Check(IPEndPoint address)
    {
        try
        {
            using Socket trial = ListeningSockets.For(address);
            trial.Bind(address);
        }
        catch (SocketException e)
        {
            string next =
                e.SocketErrorCode == SocketError.AddressAlreadyInUse
                    ? $"To find the process that uses it: ss -ltnp 'sport = :{address.Port}'. "
                        + "Stop that process, or choose another with --port"
                    : "Choose another with --bind or --port";
            throw new CommandFailedException(ExitCode.Failed, $"cannot listen on {address}: {e.Message}. {next}");
        }
    }

    private static bool IsIPv6Only()
    {
        IPAddress[] own =
        [
            .. HostIdentity.LocalAddresses().Where(static a => !IPAddress.IsLoopback(a) && !a.IsIPv6LinkLocal),
        ];
        return own.Length > 0 && own.All(static a => a.AddressFamily == AddressFamily.InterNetworkV6);
    }
}
