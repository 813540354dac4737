using System.Runtime.InteropServices;
using System.Text;
using Rum.FastPath.Linux;

namespace Rum.Pager.Session;

/// <summary>One connection of a <see cref="WebListener"/>: a request and its answer, without blocking.</summary>
internal sealed unsafe class WebReader(int socket)
{
    private const int RequestBytesMax = 8192,
        LifeMs = 5000;

    private readonly long _untilMs = Environment.TickCount64 + LifeMs;
    private byte[] _bytes = new byte[RequestBytesMax];
    private int _done;
    private bool _answers;

    /// <summary>Its socket, and what it waits for.</summary>
    public pollfd Wanted => new() { fd = socket, events = _answers ? Polling.POLLOUT : Polling.POLLIN };

    /// <summary>Milliseconds until it is closed, finished or not.</summary>
    public int LeftMs => (int)Math.Max(0, _untilMs - Environment.TickCount64);

    /// <summary>Receives or sends once. False: it is finished.</summary>
    public bool Advance(Func<string, WebAnswer> answer)
    {
        nint more;
        nuint left = (nuint)(_bytes.Length - _done);
        fixed (byte* start = _bytes)
            more = _answers
                ? Sockets.send(socket, start + _done, left, Sockets.MSG_NOSIGNAL)
                : Sockets.recv(socket, start + _done, left, 0);
        if (more <= 0)
            return more < 0 && Marshal.GetLastPInvokeError() is Errno.EAGAIN or Errno.EINTR;
        _done += (int)more;
        // All of the request: what is left unread when a socket is closed takes the answer away.
        if (!_answers && _bytes.AsSpan(0, _done).IndexOf("\r\n\r\n"u8) >= 0)
        {
            string[] words = Encoding.Latin1.GetString(_bytes, 0, _done).Split([' ', '?'], 3);
            (_bytes, _done, _answers) = (answer(words is ["GET", var path, _] ? path : "").ToBytes(), 0, true);
        }
        return _done < _bytes.Length;
    }
}
