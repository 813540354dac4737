using System.Runtime.CompilerServices;
using Rum.Core;

namespace Rum.FastPath.Client;

/// <summary>
/// Silos that this client can't reach though others can: their frames go through one of those, which changes nothing
/// that judges them. Reads go to another replica before it comes to that, so it is about writes, and about pages that
/// live once. Whether a silo is dead or only the way to it can't be told here and needn't be: nobody answers for the
/// dead.
/// </summary>
internal sealed class Relays(PageClientOptions options, RouteTable routes, StrongBox<PageClientCounters> counts)
{
    private readonly List<ClientPeer> _relayed = []; // those with a relay; as many as there are fit without growing

    /// <summary>Silos that are reached through others now.</summary>
    public int Count => _relayed.Count;

    /// <summary>
    /// A time-out more: what is late goes another way if there were too many. Once for each time-out.
    /// </summary>
    public void TurnAway(ClientPeer peer, ulong session, long nowNs)
    {
        // Between a client and a silo of its host there is no link that could be cut.
        if (
            options.RelayAfter == 0
            || peer.Turned
            || peer.Unanswered + 1 < options.RelayAfter
            || peer.Port.Driver.Traits.SameHost
        )
            return;
        peer.Turned = true;
        if (peer.Relay == null)
            peer.TryDirectNs = nowNs + options.TryDirectNs;
        else
            peer.RelaysTried++;
        Set(peer, Next(peer, session, nowNs));
    }

    /// <summary>
    /// Whether a request that goes through another silo goes directly too. Now and then one does, and always one that
    /// nobody answered: a silo that has restarted says so itself, as soon as it would without a relay, which passes on
    /// nothing to an incarnation that is over.
    /// </summary>
    public bool TriesDirectly(ClientPeer peer, bool resend, long nowNs)
    {
        counts.Value.Relayed++;
        if (!resend && nowNs < peer.TryDirectNs)
            return false;
        peer.TryDirectNs = nowNs + options.TryDirectNs;
        return true;
    }

    /// <summary>Whatever a silo answers directly, and however late: the way is there.</summary>
    public void HeardDirectly(ClientPort port, ulong incarnation)
    {
        for (int i = _relayed.Count - 1; i >= 0; i--)
            if (_relayed[i].Port == port && _relayed[i].Incarnation.Value == incarnation)
                Set(_relayed[i], null);
    }

    /// <summary>After a change of routes: a relay that isn't there any more is replaced.</summary>
    public void FollowRoutes(ulong session, long nowNs)
    {
        _relayed.EnsureCapacity(routes.Peers.Length);
        for (int i = _relayed.Count - 1; i >= 0; i--)
        {
            ClientPeer peer = _relayed[i];
            if (Array.IndexOf(routes.Peers, peer) < 0)
                Set(peer, null);
            else if (Array.IndexOf(routes.Peers, peer.Relay) < 0)
                Set(peer, Next(peer, session, nowNs));
        }
    }

    public void CheckInvariants()
    {
        Invariant.Check(_relayed.Count == routes.Peers.Count(static peer => peer.Relay != null));
        Invariant.Check(
            _relayed.TrueForAll(peer =>
                peer.Relay != peer && routes.Peers.Contains(peer) && routes.Peers.Contains(peer.Relay)
            )
        );
    }

    /// <summary>The next silo that may reach another one; null: none is there to ask.</summary>
    private ClientPeer? Next(ClientPeer peer, ulong session, long nowNs)
    {
        ClientPeer[] peers = routes.Peers;
        int own = Array.IndexOf(peers, peer),
            others = peers.Length - 1;
        for (int i = 0; i < others; i++, peer.RelaysTried++)
        {
            // Clients that have lost the same silo don't all ask the same other one.
            int place = (int)((session + peer.RelaysTried) % (uint)others);
            ClientPeer other = peers[(own + 1 + place) % peers.Length];
            if (other.Unanswered < options.RelayAfter && !other.IsSilent(nowNs))
                return other;
        }
        return null;
    }

    private void Set(ClientPeer peer, ClientPeer? relay)
    {
        if (peer.Relay == null && relay != null)
        {
            counts.Value.Relays++;
            _relayed.Add(peer);
        }
        else if (peer.Relay != null && relay == null)
        {
            _relayed.Remove(peer);
        }
        peer.Relay = relay;
        counts.Value.SilosRelayed = _relayed.Count;
    }
}
