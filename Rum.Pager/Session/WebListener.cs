using System.Net;
using System.Runtime.InteropServices;
using System.Text;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Linux;
using Rum.Pager.Linux;

namespace Rum.Pager.Session;

/// <summary>
/// A program's web pages, such as the counters of RUM_METRICS: answers a GET by its path. One reader after the other;
/// one that is silent is left after a moment.
/// </summary>
internal sealed unsafe class WebListener : IDisposable
{
    private const int ReceiveTimeout = 20,
        SendTimeout = 21,
        BothWays = 2,
        Waiting = 8,
        RequestBytesMax = 8192;
    private const long PatienceSeconds = 2;

    private readonly int _listener;
    private readonly Func<string, WebAnswer> _answer;
    private readonly Thread _thread;
    private volatile bool _ends;

    private WebListener(int listener, Func<string, WebAnswer> answer)
    {
        (_listener, _answer) = (listener, answer);
        _thread = new Thread(Run) { IsBackground = true, Name = "rum-metrics" };
        _thread.Start();
    }

    /// <summary>
    /// Listens at an address; null and why, where that can't be: a child may have its parent's variables.
    /// </summary>
    public static WebListener? Open(IPEndPoint address, Func<string, WebAnswer> answer, out string why)
    {
        bool six = address.AddressFamily == System.Net.Sockets.AddressFamily.InterNetworkV6;
        int listener = Sockets.socket(
            six ? Sockets.AF_INET6 : Sockets.AF_INET,
            Sockets.SOCK_STREAM | Sockets.SOCK_CLOEXEC,
            0
        );
        byte* name = stackalloc byte[UdpPeer.SocketAddressMax];
        why = "";
        if (
            listener >= 0
            && Sockets.TrySetOption(listener, Sockets.SOL_SOCKET, Sockets.SO_REUSEADDR, 1)
            && Sockets.bind(listener, name, UdpPeer.WriteSocketAddress(UdpPeer.From(address), six, name)) == 0
            && Sockets.listen(listener, Waiting) == 0
        )
            return new WebListener(listener, answer);
        why = new ErrnoException("listening", Marshal.GetLastPInvokeError(), $"{address}").Message;
        if (listener >= 0)
            _ = PagerNative.Close(listener);
        return null;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _ends = true;
        _ = Sockets.shutdown(_listener, BothWays);
        _thread.Join();
        _ = PagerNative.Close(_listener);
    }

    private void Run()
    {
        while (!_ends)
        {
            int reader = Sockets.accept4(_listener, null, null, Sockets.SOCK_CLOEXEC);
            if (reader < 0)
            {
                // A reader that has gone already, or a signal. Else the program has closed this file, and nobody can
                // connect any more.
                if (Marshal.GetLastPInvokeError() is Errno.EINTR or Errno.ECONNABORTED)
                    continue;
                return;
            }
            Answer(reader);
            _ = PagerNative.Close(reader);
        }
    }

    private void Answer(int reader)
    {
        long* patience = stackalloc long[2] { PatienceSeconds, 0 };
        _ = Sockets.setsockopt(reader, Sockets.SOL_SOCKET, ReceiveTimeout, patience, 2 * sizeof(long));
        _ = Sockets.setsockopt(reader, Sockets.SOL_SOCKET, SendTimeout, patience, 2 * sizeof(long));
        byte* request = stackalloc byte[RequestBytesMax];
        int length = 0;
        // All of it: what is left unread when a socket is closed takes the answer away.
        while (new ReadOnlySpan<byte>(request, length).IndexOf("\r\n\r\n"u8) < 0)
        {
            nint more =
                length < RequestBytesMax
                    ? Sockets.recv(reader, request + length, (nuint)(RequestBytesMax - length), 0)
                    : 0;
            if (more <= 0 || _ends)
                return;
            length += (int)more;
        }
        string[] words = Encoding.Latin1.GetString(request, length).Split([' ', '?'], 3);
        byte[] answer = _answer(words is ["GET", var path, _] ? path : "").ToBytes();
        fixed (byte* from = answer)
        {
            for (nint sent = 0; sent < answer.Length; )
            {
                nint more = Sockets.send(reader, from + sent, (nuint)(answer.Length - sent), Sockets.MSG_NOSIGNAL);
                if (more <= 0)
                    return;
                sent += more;
            }
        }
    }
}
