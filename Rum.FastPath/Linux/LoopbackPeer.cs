using System.Buffers.Binary;
using System.Net;
using System.Runtime.InteropServices;

namespace Rum.FastPath.Linux;

/// <summary>Peer credentials of a TCP connection within this machine, by one lookup with sock_diag(7).</summary>
internal static unsafe class LoopbackPeer
{
    private const int AF_NETLINK = 16,
        NETLINK_SOCK_DIAG = 4;
    private const ushort SOCK_DIAG_BY_FAMILY = 20,
        NLM_F_REQUEST = 1;
    private const byte IPPROTO_TCP = 6,
        TCP_LISTEN = 10;

    // A request is an nlmsghdr and an inet_diag_req_v2. A reply is an nlmsghdr, an inet_diag_msg and attributes.
    private const int RequestBytes = 72,
        ReplyBytes = 88,
        TypeAt = 4,
        FlagsAt = 6,
        FamilyAt = 16,
        ProtocolAt = 17,
        PortsAt = 24,
        AddressesAt = 28,
        CookieAt = 64,
        StateAt = 17,
        UserAt = 80,
        InodeAt = 84;

    /// <summary>Whether the other end is a socket of this process's user.</summary>
    public static bool IsThisUser(EndPoint? peer, EndPoint? own) => UserOf(peer, own) == Descriptors.geteuid();

    /// <summary>Whether the other end is a socket of this process's user or of root.</summary>
    public static bool IsThisUserOrRoot(EndPoint? peer, EndPoint? own) =>
        UserOf(peer, own) is { } user && (user == 0 || user == Descriptors.geteuid());

    private static uint? UserOf(EndPoint? remote, EndPoint? local)
    {
        if (remote is not IPEndPoint peer || local is not IPEndPoint own || !IPAddress.IsLoopback(peer.Address))
            return null;
        int netlink = Sockets.socket(AF_NETLINK, Sockets.SOCK_DGRAM | Sockets.SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
        if (netlink < 0)
            return null;
        using var owner = new FileDescriptor(netlink, nameof(Sockets.socket));
        byte* bytes = stackalloc byte[ReplyBytes];
        var message = new Span<byte>(bytes, ReplyBytes);
        WriteRequest(message, peer, own);
        // The kernel has answered when the send returns.
        bool isFound =
            Sockets.send(netlink, bytes, RequestBytes, 0) == RequestBytes
            && Sockets.recv(netlink, bytes, ReplyBytes, Sockets.MSG_DONTWAIT) == ReplyBytes
            && BitConverter.ToUInt16(message[TypeAt..]) == SOCK_DIAG_BY_FAMILY;
        // Without such a connection, the lookup finds a listener at its port. A closed socket may count as root's.
        return isFound && message[StateAt] != TCP_LISTEN && BitConverter.ToUInt32(message[InodeAt..]) != 0
            ? BitConverter.ToUInt32(message[UserAt..])
            : null;
    }

    private static void WriteRequest(Span<byte> to, IPEndPoint peer, IPEndPoint own)
    {
        to.Clear();
        MemoryMarshal.Write(to, RequestBytes);
        MemoryMarshal.Write(to[TypeAt..], SOCK_DIAG_BY_FAMILY);
        MemoryMarshal.Write(to[FlagsAt..], NLM_F_REQUEST);
        BinaryPrimitives.WriteUInt16BigEndian(to[PortsAt..], (ushort)peer.Port);
        BinaryPrimitives.WriteUInt16BigEndian(to[(PortsAt + 2)..], (ushort)own.Port);
        // The kernel looks up an address that is mapped to IPv6 as IPv4.
        peer.Address.TryWriteBytes(to[AddressesAt..], out int length);
        own.Address.TryWriteBytes(to[(AddressesAt + 16)..], out _);
        (to[FamilyAt], to[ProtocolAt]) = ((byte)(length == 4 ? Sockets.AF_INET : Sockets.AF_INET6), IPPROTO_TCP);
        MemoryMarshal.Write(to[CookieAt..], ulong.MaxValue);
    }
}
