using System.Net;
using System.Runtime.InteropServices;
using System.Text;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Linux;
using Rum.Pager.Linux;

namespace Rum.Pager.Telemetry;

/// <summary>Sends one message by HTTP and hears whether it was taken, on the thread that asks.</summary>
internal static unsafe class HttpPost
{
    private const int ReceiveTimeout = 20,
        SendTimeout = 21,
        StatusAt = 9,
        StatusEnd = 12;

    /// <summary>Why it wasn't taken; empty: it was.</summary>
    /// <param name="to">The collector.</param>
    /// <param name="signal">metrics or traces.</param>
    /// <param name="json">The message.</param>
    /// <param name="patience">How long connecting, sending and the answer may take, each.</param>
    public static string TrySend(Collector to, string signal, string json, TimeSpan patience)
    {
        if (HostNames.Find(to.Host) is not [var address, ..])
            return $"{to.Host} has no address";
        bool six = address.AddressFamily == System.Net.Sockets.AddressFamily.InterNetworkV6;
        int family = six ? Sockets.AF_INET6 : Sockets.AF_INET;
        int socket = Sockets.socket(family, Sockets.SOCK_STREAM | Sockets.SOCK_CLOEXEC, 0);
        if (socket < 0)
            return Trouble("socket");
        try
        {
            long* limit = stackalloc long[2] { (long)patience.TotalSeconds, 0 };
            _ = Sockets.setsockopt(socket, Sockets.SOL_SOCKET, ReceiveTimeout, limit, 2 * sizeof(long));
            _ = Sockets.setsockopt(socket, Sockets.SOL_SOCKET, SendTimeout, limit, 2 * sizeof(long));
            byte* name = stackalloc byte[UdpPeer.SocketAddressMax];
            uint length = UdpPeer.WriteSocketAddress(UdpPeer.From(new IPEndPoint(address, to.Port)), six, name);
            if (Sockets.connect(socket, name, length) != 0)
                return Trouble("connecting");
            byte[] body = Encoding.UTF8.GetBytes(json);
            byte[] head = Encoding.ASCII.GetBytes(
                $"POST {to.Path}/v1/{signal} HTTP/1.1\r\nHost: {to.Host}:{to.Port}\r\nConnection: close\r\n"
                    + $"Content-Type: application/json\r\nContent-Length: {body.Length}\r\n\r\n"
            );
            return Send(socket, head) && Send(socket, body) ? ReadAnswer(socket) : Trouble("sending");
        }
        finally
        {
            _ = PagerNative.Close(socket);
        }
    }

    private static bool Send(int socket, byte[] all)
    {
        fixed (byte* from = all)
        {
            for (nint sent = 0; sent < all.Length; )
            {
                nint more = Sockets.send(socket, from + sent, (nuint)(all.Length - sent), Sockets.MSG_NOSIGNAL);
                if (more <= 0)
                    return false;
                sent += more;
            }
        }
        return true;
    }

    // "HTTP/1.1 200 OK" is all that matters.
    private static string ReadAnswer(int socket)
    {
        byte* answer = stackalloc byte[StatusEnd];
        for (int length = 0; length < StatusEnd; )
        {
            nint more = Sockets.recv(socket, answer + length, (nuint)(StatusEnd - length), 0);
            if (more <= 0)
                return more < 0 ? Trouble("the answer") : "it sent no response";
            length += (int)more;
        }
        string status = Encoding.ASCII.GetString(answer + StatusAt, StatusEnd - StatusAt);
        return status[0] == '2' ? "" : $"it returned {status}";
    }

    private static string Trouble(string call) => new ErrnoException(call, Marshal.GetLastPInvokeError()).Message;
}
