using System.Net.Sockets;
using Rum.FastPath.Linux;

namespace Rum.Grains.Maps.Endpoint;

/// <summary>
/// Polls briefly for the next request of a client that sends one right after each reply, as the page server does. That
/// saves two thread wake-ups, a third of such a request's time. One task at a time.
/// </summary>
internal sealed class RequestPoller(Socket socket)
{
    private const long PollNs = 200_000;

    // At most one thread of the process polls.
    private static bool s_polling;

    private long _answeredNs;
    private bool _isQuick;

    /// <summary>Requests have arrived.</summary>
    public void NoteArrival() => _isQuick = MonotonicClock.NowNs - _answeredNs < PollNs;

    /// <summary>All requests are answered. Returns when more arrive, or polling is not worth it.</summary>
    public void Poll()
    {
        _answeredNs = MonotonicClock.NowNs;
        if (!_isQuick || Interlocked.Exchange(ref s_polling, true))
            return;
        try
        {
            while (
                socket.Available == 0
                && ThreadPool.PendingWorkItemCount == 0
                && MonotonicClock.NowNs - _answeredNs < PollNs
            )
                _ = Scheduling.sched_yield();
        }
        finally
        {
            Volatile.Write(ref s_polling, false);
        }
    }
}
