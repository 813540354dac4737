using System.Net;
using System.Runtime.InteropServices;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Linux;
using Rum.Pager.Linux;

namespace Rum.Pager.Session;

/// <summary>
/// A program's web pages, such as the counters of RUM_METRICS: answers a GET by its path. One thread serves a bounded
/// number of connections side by side; a further one replaces the oldest.
/// </summary>
internal sealed unsafe class WebListener : IDisposable
{
    private const int BothWays = 2,
        Waiting = 128,
        ReadersMax = 32,
        ExhaustedPauseMs = 100;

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
            Sockets.SOCK_STREAM | Sockets.SOCK_CLOEXEC | Sockets.SOCK_NONBLOCK,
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
        var readers = new List<WebReader>();
        pollfd* wanted = stackalloc pollfd[ReadersMax + 1];
        while (!_ends)
        {
            int count = readers.Count;
            for (int i = 0; i < count; i++)
                wanted[i] = readers[i].Wanted;
            wanted[count] = new pollfd { fd = _listener, events = Polling.POLLIN };
            // The oldest is due first.
            _ = Polling.poll(wanted, (nuint)count + 1, count == 0 ? -1 : readers[0].LeftMs);
            for (int i = count - 1; i >= 0; i--)
            {
                if (readers[i].LeftMs == 0 || (wanted[i].revents != 0 && !readers[i].Advance(_answer)))
                    Close(readers, i);
            }
            if (wanted[count].revents != 0 && !TryAccept(readers))
                break;
        }
        while (readers.Count > 0)
            Close(readers, 0);
    }

    // False: the program has closed the listener's file, and nobody can connect any more.
    private bool TryAccept(List<WebReader> readers)
    {
        int socket = Sockets.accept4(_listener, null, null, Sockets.SOCK_CLOEXEC | Sockets.SOCK_NONBLOCK);
        int error = socket < 0 ? Marshal.GetLastPInvokeError() : 0;
        bool isExhausted = error is Errno.EMFILE or Errno.ENFILE or Errno.ENOMEM or Errno.ENOBUFS;
        if (readers.Count > 0 && (isExhausted || (socket >= 0 && readers.Count == ReadersMax)))
            Close(readers, 0);
        else if (isExhausted)
            Thread.Sleep(ExhaustedPauseMs);
        if (socket >= 0)
            readers.Add(new WebReader(socket));
        return isExhausted || error is 0 or Errno.EINTR or Errno.ECONNABORTED or Errno.EAGAIN;
    }

    private static void Close(List<WebReader> readers, int at)
    {
        _ = PagerNative.Close(readers[at].Wanted.fd);
        readers.RemoveAt(at);
    }
}
