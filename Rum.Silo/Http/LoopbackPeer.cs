using System.Net;
using Microsoft.AspNetCore.Connections;
using Rum.FastPath.Linux;

namespace Rum.Silo.Http;

/// <summary>Peer credentials of a TCP connection within this machine, from the kernel's table of sockets.</summary>
internal static class LoopbackPeer
{
    // Closed sockets are listed as root's.
    private const string Established = "01";
    private const string MappedPrefix = "0000000000000000FFFF0000";

    /// <summary>Whether the other end is a socket of this process's user.</summary>
    public static bool IsThisUser(ConnectionContext connection) =>
        connection is { RemoteEndPoint: IPEndPoint peer, LocalEndPoint: IPEndPoint own }
        && UserOf(peer, own) == $"{Descriptors.geteuid()}";

    /// <summary>Whether the other end is a socket of this process's user or of root.</summary>
    public static bool IsThisUserOrRoot(IPEndPoint peer, IPEndPoint own) =>
        UserOf(peer, own) is { } user && (user == "0" || user == $"{Descriptors.geteuid()}");

    private static string? UserOf(IPEndPoint peer, IPEndPoint own)
    {
        string table = BytesOf(peer.Address).Length == 4 ? "/proc/net/tcp" : "/proc/net/tcp6";
        if (!IPAddress.IsLoopback(peer.Address) || !File.Exists(table))
            return null;
        // A dual-mode socket, which .NET and Java clients use, lists its IPv4 connections in the IPv6 table.
        return UserIn(table, Format(peer), Format(own))
            ?? (
                File.Exists("/proc/net/tcp6") && table == "/proc/net/tcp"
                    ? UserIn("/proc/net/tcp6", MappedPrefix + Format(peer), MappedPrefix + Format(own))
                    : null
            );
    }

    // sl local_address rem_address st tx:rx tr:when retrnsmt uid ...
    private static string? UserIn(string table, string peer, string own) =>
        File.ReadLines(table)
            .Select(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .FirstOrDefault(fields => (fields[1], fields[2], fields[3]) == (peer, own, Established))
            ?[7];

    private static byte[] BytesOf(IPAddress address) =>
        (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).GetAddressBytes();

    private static string Format(IPEndPoint end) =>
        string.Concat(BytesOf(end.Address).Chunk(4).Select(static word => $"{BitConverter.ToUInt32(word):X8}"))
        + $":{end.Port:X4}";
}
