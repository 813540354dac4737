using System.Net;
using System.Net.Sockets;
using Rum.Cli;

namespace Rum.Servers;

/// <summary>Where clients are to reach a server.</summary>
internal static class ListenAddress
{
    /// <summary>
    /// Refuses one that can't be had. Asked when the store is this server's and before anything is made of it: a server
    /// that ends gives back both together, so whoever takes its place finds the address free.
    /// </summary>
    public static void Check(IPEndPoint address)
    {
        try
        {
            using var trial = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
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
}
