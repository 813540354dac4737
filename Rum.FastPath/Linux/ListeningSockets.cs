using System.Net;
using System.Net.Sockets;

namespace Rum.FastPath.Linux;

/// <summary>TCP sockets for servers, which treat [::] as all addresses of both families.</summary>
internal static class ListeningSockets
{
    /// <summary>Whether an address is 0.0.0.0 or [::].</summary>
    public static bool IsWildcard(IPAddress address) =>
        address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);

    /// <summary>The widest wildcard that this kernel supports.</summary>
    public static IPAddress AllAddresses => Socket.OSSupportsIPv6 ? IPAddress.IPv6Any : IPAddress.Any;

    /// <summary>A socket that can be bound to <paramref name="address"/>.</summary>
    public static Socket For(EndPoint address)
    {
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        if (address is IPEndPoint at && at.Address.Equals(IPAddress.IPv6Any))
            socket.DualMode = true;
        return socket;
    }
}
