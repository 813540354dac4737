using Rum.FastPath.Drivers;

namespace Rum.FastPath.Server;

/// <summary>
/// Where the answers to relayed requests go back to: of each session, where its last one came from. Sets of four by
/// session; a fifth takes the place of the one that was silent for longest, whose requests under way are then answered
/// to nobody and come again.
/// </summary>
internal sealed class RelayRoutes
{
    private const int Sets = 256,
        Ways = 4;

    private struct Route
    {
        public ulong Session;
        public long HeardNs; // 0: free
        public PeerAddress Peer;
        public int Port;
    }

    private readonly Route[] _routes = new Route[Sets * Ways];

    /// <summary>A request of a session came from there.</summary>
    public void Open(ulong session, int port, PeerAddress peer, long nowNs)
    {
        Span<Route> set = SetOf(session);
        int oldest = 0;
        for (int i = 0; i < Ways; i++)
        {
            if (set[i].HeardNs != 0 && set[i].Session == session)
            {
                oldest = i;
                break;
            }
            if (set[i].HeardNs < set[oldest].HeardNs)
                oldest = i;
        }
        set[oldest] = new Route
        {
            Session = session,
            HeardNs = Math.Max(1, nowNs),
            Peer = peer,
            Port = port,
        };
    }

    /// <summary>False: nobody of that session asked for anything, or too long ago.</summary>
    public bool TryFind(ulong session, out int port, out PeerAddress peer)
    {
        foreach (ref readonly Route route in SetOf(session))
        {
            if (route.HeardNs == 0 || route.Session != session)
                continue;
            (port, peer) = (route.Port, route.Peer);
            return true;
        }
        (port, peer) = (-1, default);
        return false;
    }

    private Span<Route> SetOf(ulong session) =>
        _routes.AsSpan((int)((session * 0x9E3779B97F4A7C15) >> 56) * Ways, Ways);
}
