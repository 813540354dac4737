using System.Runtime.CompilerServices;

namespace Rum.FastPath.Linux;

/// <summary>
/// The ancillary message with a datagram's local address (<c>ip(7)</c>, <c>ipv6(7)</c>). An address is kept as its
/// bytes in memory. On an IPv6 socket, IPv4 addresses are mapped.
/// </summary>
internal static unsafe class PacketInfo
{
    /// <summary>Bytes of the longer message, with its header and padding.</summary>
    public const int SpaceMax = 40;

    private const int IPPROTO_IP = 0,
        IP_PKTINFO = 8,
        IPV6_RECVPKTINFO = 49,
        IPV6_PKTINFO = 50;

    // in_pktinfo is |interface 4|local address 4|destination 4|, and in6_pktinfo is |address 16|interface 4|.
    private const int Ipv4Bytes = 12,
        Ipv6Bytes = 20;

    public static bool TryEnable(int socket, bool ipv6) =>
        ipv6
            ? Sockets.TrySetOption(socket, Sockets.IPPROTO_IPV6, IPV6_RECVPKTINFO, 1)
            : Sockets.TrySetOption(socket, IPPROTO_IP, IP_PKTINFO, 1);

    /// <summary>The address in a received message; 0 if that is of another kind.</summary>
    public static UInt128 Read(cmsghdr* message) =>
        (message->cmsg_level, message->cmsg_type) switch
        {
            (IPPROTO_IP, IP_PKTINFO) => ((uint*)(message + 1))[1],
            (Sockets.IPPROTO_IPV6, IPV6_PKTINFO) => Unsafe.ReadUnaligned<UInt128>(message + 1),
            _ => UInt128.Zero,
        };

    /// <summary>Writes a message that sets the source address, and returns its length.</summary>
    public static nuint Write(cmsghdr* message, UInt128 address, bool ipv6)
    {
        new Span<byte>(message, SpaceMax).Clear();
        (message->cmsg_level, message->cmsg_type) = ipv6
            ? (Sockets.IPPROTO_IPV6, IPV6_PKTINFO)
            : (IPPROTO_IP, IP_PKTINFO);
        if (ipv6)
            Unsafe.WriteUnaligned(message + 1, address);
        else
            ((uint*)(message + 1))[1] = (uint)address;
        return message->cmsg_len = (nuint)(sizeof(cmsghdr) + (ipv6 ? Ipv6Bytes : Ipv4Bytes));
    }
}
