using System.Net;
using Microsoft.AspNetCore.Connections;
using Rum.FastPath.Linux;

namespace Rum.Grains.Hosting;

/// <summary>Peer credentials of a TCP connection within this machine, from the kernel's table of sockets.</summary>
internal static class LoopbackPeer
{
    // Closed sockets are listed as root's.
    private const string Established = "01";

    /// <summary>Whether the other end is a socket of this process's user.</summary>
    public static bool IsThisUser(ConnectionContext connection)
    {
        if (
            connection is not { RemoteEndPoint: IPEndPoint peer, LocalEndPoint: IPEndPoint own }
            || !IPAddress.IsLoopback(peer.Address)
        )
            return false;
        (string, string, string) wanted = (Format(peer), Format(own), $"{Descriptors.geteuid()}");
        // sl local_address rem_address st tx:rx tr:when retrnsmt uid ...
        return File.ReadLines(BytesOf(peer.Address).Length == 4 ? "/proc/net/tcp" : "/proc/net/tcp6")
            .Select(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Any(fields => fields[3] == Established && (fields[1], fields[2], fields[7]) == wanted);
    }

    private static byte[] BytesOf(IPAddress address) =>
        (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).GetAddressBytes();

    private static string Format(IPEndPoint end) =>
        string.Concat(BytesOf(end.Address).Chunk(4).Select(static word => $"{BitConverter.ToUInt32(word):X8}"))
        + $":{end.Port:X4}";
}
