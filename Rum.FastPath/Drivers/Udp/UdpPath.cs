using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Rum.FastPath.Frames;
using Rum.FastPath.Linux;

namespace Rum.FastPath.Drivers.Udp;

/// <summary>How much payload a frame may carry on a path without being cut up by IP.</summary>
internal static unsafe class UdpPath
{
    private const int UdpHeader = 8,
        Ipv4Header = 20,
        Ipv6Header = 40;
    private const int EthernetMtu = 1500;

    /// <summary>Payload for an MTU: a whole page where it fits, 1,344 bytes on plain Ethernet with IPv4.</summary>
    public static int MaxPayloadForMtu(int mtu, bool ipv6) =>
        Math.Clamp(
            mtu - (ipv6 ? Ipv6Header : Ipv4Header) - UdpHeader - FrameHeader.Size,
            UdpDriverOptions.MaxPayloadMin,
            UdpDriverOptions.MaxPayloadMax
        );

    /// <summary>The environment's name for the longest datagram.</summary>
    public const string Variable = "RUM_UDP_PAYLOAD";

    /// <summary>
    /// What <see cref="Variable"/> leaves for a frame's payload in this process; a page where it says nothing.
    /// </summary>
    public static int MaxPayloadAllowed { get; } =
        TryReadDatagram(Environment.GetEnvironmentVariable(Variable), out int payload)
            ? payload
            : UdpDriverOptions.MaxPayloadMax;

    /// <summary>
    /// Payload where datagrams carry so many bytes behind their UDP header: the frame's own header is among them. The
    /// largest one that can be asked for means whole pages.
    /// </summary>
    public static int MaxPayloadIn(int datagramBytes) =>
        datagramBytes >= UdpDriverOptions.MaxPayloadMax
            ? UdpDriverOptions.MaxPayloadMax
            : Math.Max(datagramBytes - FrameHeader.Size, UdpDriverOptions.MaxPayloadMin);

    /// <summary>
    /// Reads what <see cref="Variable"/> says, empty for nothing; false: it is no number of bytes that datagrams may
    /// have.
    /// </summary>
    public static bool TryReadDatagram(string? text, out int payload)
    {
        payload = UdpDriverOptions.MaxPayloadMax;
        if (string.IsNullOrEmpty(text))
            return true;
        if (
            !int.TryParse(text, out int bytes)
            || bytes is < UdpDriverOptions.MaxPayloadMin or > UdpDriverOptions.MaxPayloadMax
        )
            return false;
        payload = MaxPayloadIn(bytes);
        return true;
    }

    /// <summary>
    /// Payload towards a peer, by the MTU of the kernel's route to it; plain Ethernet's where there is no route.
    /// </summary>
    public static int MaxPayloadToward(IPEndPoint peer) =>
        TryGetPayloadToward(UdpPeer.From(peer), out int payload)
            ? payload
            : MaxPayloadForMtu(EthernetMtu, peer.AddressFamily == AddressFamily.InterNetworkV6);

    /// <summary>The same without allocating; false where there is no route, or no descriptor is free.</summary>
    internal static bool TryGetPayloadToward(PeerAddress peer, out int payload)
    {
        payload = 0;
        bool ipv6 = !UdpPeer.IsIPv4(peer);
        int probe = Linux.Sockets.socket(
            ipv6 ? Linux.Sockets.AF_INET6 : Linux.Sockets.AF_INET,
            Linux.Sockets.SOCK_DGRAM | Linux.Sockets.SOCK_CLOEXEC,
            0
        );
        if (probe < 0)
            return false;
        byte* name = stackalloc byte[UdpPeer.SocketAddressMax];
        (int level, int option) = ipv6
            ? (Linux.Sockets.IPPROTO_IPV6, Linux.Sockets.IPV6_MTU)
            : (Linux.Sockets.IPPROTO_IP, Linux.Sockets.IP_MTU);
        int mtu = 0;
        uint length = sizeof(int);
        // Connecting a datagram socket sends nothing; it only looks up the route.
        bool found =
            Linux.Sockets.connect(probe, name, UdpPeer.WriteSocketAddress(peer, ipv6, name)) == 0
            && Linux.Sockets.getsockopt(probe, level, option, &mtu, &length) == 0;
        _ = Descriptors.close(probe);
        payload = MaxPayloadForMtu(mtu, ipv6);
        return found;
    }

    /// <summary>
    /// Payload towards whoever may reach this local address: by its interface's MTU; for the wildcard the smallest of
    /// all but loopback.
    /// </summary>
    public static int MaxPayloadFrom(IPAddress local)
    {
        bool ipv6 = local.AddressFamily == AddressFamily.InterNetworkV6;
        if (IPAddress.IsLoopback(local))
            return UdpDriverOptions.MaxPayloadMax;
        bool any = local.Equals(IPAddress.Any) || local.Equals(IPAddress.IPv6Any);
        int mtu = EthernetMtu;
        bool found = false;
        foreach (NetworkInterface card in NetworkInterface.GetAllNetworkInterfaces())
        {
            if (
                card.NetworkInterfaceType == NetworkInterfaceType.Loopback
                || card.OperationalStatus == OperationalStatus.Down
            )
                continue;
            IPInterfaceProperties properties = card.GetIPProperties();
            bool matches = any;
            foreach (UnicastIPAddressInformation address in properties.UnicastAddresses)
                matches |= address.Address.Equals(local);
            if (!matches || !card.Supports(NetworkInterfaceComponent.IPv4))
                continue;
            int its = properties.GetIPv4Properties().Mtu;
            mtu = found ? Math.Min(mtu, its) : its;
            found = true;
        }

        return MaxPayloadForMtu(mtu, ipv6);
    }
}
