namespace Rum.FastPath.Drivers.Udp;

/// <summary>
/// What the route to each recent host allows: its MTU, and segmentation offload. The kernel lowers a route's MTU on an
/// ICMP report and raises it when that expires or an interface changes, so each route is looked up again every second.
/// Paths that drop long packets silently are found by <see cref="Frames.PathWidth"/>.
/// </summary>
/// <param name="unknownPayload">The payload limit for a host without a route.</param>
/// <param name="canSegment">Whether the kernel has segmentation offload at all.</param>
internal sealed class UdpRoutes(int unknownPayload, bool canSegment)
{
    private const int SetBits = 7,
        Ways = 4;
    private const long LifeMs = 1_000;

    private readonly Route[] _routes = new Route[Ways << SetBits];

    /// <summary>Payload bytes that reach the peer without IP fragmentation.</summary>
    public int MaxPayload(PeerAddress peer) => Find(peer).Payload;

    /// <summary>Whether a message to the peer may hold several datagrams.</summary>
    public bool Segments(PeerAddress peer) => canSegment && !Find(peer).Refused;

    /// <summary>The kernel has refused such a message: it gets none for a second.</summary>
    public void StopSegmenting(PeerAddress peer)
    {
        ref Route route = ref Find(peer);
        LookUp(ref route, peer);
        route.Refused = true;
    }

    private ref Route Find(PeerAddress peer)
    {
        int first = (int)(((peer.High ^ peer.Low) * 0x9E3779B97F4A7C15) >> (64 - SetBits)) * Ways,
            oldest = first;
        for (int i = first; i < first + Ways; i++)
        {
            ref Route route = ref _routes[i];
            if (route.Payload != 0 && route.Low == peer.Low && route.High == peer.High)
            {
                if (Environment.TickCount64 >= route.ExpiresMs)
                    LookUp(ref route, peer);
                return ref route;
            }
            if (route.ExpiresMs < _routes[oldest].ExpiresMs)
                oldest = i;
        }
        _routes[oldest] = new Route
        {
            High = peer.High,
            Low = peer.Low,
            Payload = unknownPayload,
        };
        LookUp(ref _routes[oldest], peer);
        return ref _routes[oldest];
    }

    private static void LookUp(ref Route route, PeerAddress peer)
    {
        if (UdpPath.TryGetPayloadToward(peer, out int payload))
            route.Payload = payload;
        route.Refused = false;
        route.ExpiresMs = Environment.TickCount64 + LifeMs;
    }

    private struct Route
    {
        public ulong High,
            Low;
        public long ExpiresMs;
        public int Payload; // 0: unused
        public bool Refused;
    }
}
