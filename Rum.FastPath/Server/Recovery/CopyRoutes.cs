using Rum.FastPath.Drivers;

namespace Rum.FastPath.Server;

/// <summary>
/// Chooses the route on which a replica that is catching up asks for pages: DPDK where both silos have it, and UDP for
/// a while after a request got no answer there. All other requests go over UDP.
/// </summary>
/// <param name="ports">Those of the silo's first engine.</param>
/// <param name="through">For another engine: its port to the first.</param>
internal sealed class CopyRoutes(ServerPort[] ports, ServerPort? through = null)
{
    private const int TriesMax = 3,
        Primaries = 16;
    private const long AvoidNs = 5_000_000_000;

    // By a hash of the primary: two that share an entry only use UDP more than they need to.
    private readonly long[] _avoidUntilNs = new long[Primaries];

    /// <summary>The route for a request that has been sent <paramref name="tries"/> times before.</summary>
    public (ServerPort Port, PeerAddress Peer) Choose(in Lesson lesson, bool asksForPages, int tries, long nowNs)
    {
        if (!asksForPages || lesson.Bypass is not { } bypass)
            return Over(0, lesson.Peer);
        ref long avoidUntil = ref _avoidUntilNs[lesson.Lead.Value % Primaries];
        if (tries >= TriesMax)
            avoidUntil = nowNs + AvoidNs;
        return nowNs < avoidUntil ? Over(0, lesson.Peer) : Over(bypass.Port, bypass.Peer);
    }

    /// <summary>Whether a lesson's answers can come through a port.</summary>
    public bool Uses(in Lesson lesson, ServerPort port) =>
        through is null ? port.Index == 0 || port.Index == lesson.Bypass?.Port : port == through;

    private (ServerPort, PeerAddress) Over(int port, PeerAddress peer) =>
        through is null
            ? (ports[port], peer)
            : (
                through,
                peer with
                {
                    Origin = new Origin(0, port, Math.Min(ports[port].Traits.MaxPayload, Core.Layout.PageSize)),
                }
            );
}
