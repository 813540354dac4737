using System.Net;
using System.Net.Sockets;

namespace Rum.Tests;

/// <summary>
/// Ports of the loopback that are free for UDP and TCP and, 40, 60 and 80 above, for TCP. They lie below those that
/// the kernel gives to sockets that ask for any, so that no client takes one while its silo is about to start, or
/// between two lives of it; and names held until the process ends keep them from the
/// other test processes.
/// </summary>
internal static class Ports
{
    private const int First = 10_000,
        Last = 32_000,
        GatewayAbove = 40,
        MapAbove = 60,
        HttpAbove = 80;

    private static readonly List<Socket> s_held = [];

    public static int Free()
    {
        lock (s_held)
        {
            while (true)
            {
                int port = Random.Shared.Next(First, Last);
                var names = new List<Socket>();
                try
                {
                    // All of them: what listens above one port may be another test's own.
                    foreach (int one in (int[])[port, port + GatewayAbove, port + MapAbove, port + HttpAbove])
                    {
                        // A name without a file: it ends with the process, however that ends.
                        names.Add(new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified));
                        names[^1].Bind(new UnixDomainSocketEndPoint($"\0rum-test-port-{one}"));
                        Try(SocketType.Stream, ProtocolType.Tcp, one);
                    }
                    Try(SocketType.Dgram, ProtocolType.Udp, port);
                }
                catch (SocketException)
                {
                    // Somebody has one of them: draw again.
                    names.ForEach(static name => name.Dispose());
                    continue;
                }
                s_held.AddRange(names);
                return port;
            }
        }
    }

    private static void Try(SocketType type, ProtocolType protocol, int port)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, type, protocol);
        socket.Bind(new IPEndPoint(IPAddress.Any, port));
    }
}
