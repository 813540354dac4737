using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Drivers;

namespace Rum.FastPath.Client;

/// <summary>
/// Routes that are about to come into force, beside those that are: silos and drivers that stay keep what is known of
/// them, and their requests.
/// </summary>
internal sealed unsafe class RouteChange
{
    private readonly RouteTable _old;

    public RouteChange(RouteTable old, ClientRoutes routes, PageClientOptions options)
    {
        _old = old;
        Map = routes.Map;
        Peers = new ClientPeer[routes.Silos.Count];
        var ports = new List<ClientPort>();
        for (int i = 0; i < Peers.Length; i++)
        {
            SiloRoute silo = routes.Silos[i];
            ClientPort port = ports.Find(p => ReferenceEquals(p.Driver, silo.Driver))
                ?? Array.Find(old.Ports, p => ReferenceEquals(p.Driver, silo.Driver))
                ?? new ClientPort(silo.Driver);
            if (!ports.Contains(port))
                ports.Add(port);
            Peers[i] = Array.Find(old.Peers, p =>
                p.Incarnation == silo.Incarnation && p.Port == port && p.Address == silo.Peer
            ) ?? new ClientPeer(silo.Incarnation, port, silo.Peer, options) { WritePages = silo.WritePages };
        }
        Ports = [.. ports];
        PeerOfMember = new short[Map.View.Members.Count];
        for (int i = 0; i < PeerOfMember.Length; i++)
        {
            Incarnation incarnation = Map.View.Members[i].Incarnation;
            PeerOfMember[i] = (short)Array.FindIndex(Peers, p => p.Incarnation == incarnation);
        }
    }

    public ShardMap Map { get; }

    public ClientPort[] Ports { get; }

    public ClientPeer[] Peers { get; }

    /// <summary>By the members' numbers in the view; -1: there is no way.</summary>
    public short[] PeerOfMember { get; }

    public bool Uses(IDriver driver) => Array.Exists(Ports, port => ReferenceEquals(port.Driver, driver));

    /// <summary>Whether a request's shard is still served in the same epoch.</summary>
    public bool Stands(RequestSlot* slot)
    {
        if (_old.Map is not { } old || Map.RingShards != old.RingShards)
            return false;
        ref readonly ShardPlace place = ref Map.Place(new ShardId(slot->Shard));
        return place.State == ShardState.Served && place.Epoch == slot->Epoch;
    }

    /// <summary>
    /// The number that the peer of a request has from now on, if the request can stay there; else -1.
    /// </summary>
    public int PeerThatStays(RequestSlot* slot)
    {
        if (!Stands(slot))
            return -1;
        ref readonly ShardPlace place = ref Map.Place(new ShardId(slot->Shard));
        for (int i = 0; i < (slot->Kind == RequestKind.Read ? place.InSync : place.Count); i++)
        {
            ref readonly ReplicaPlace replica = ref Map.Replica(place, i);
            int peer = replica.Member >= 0 ? PeerOfMember[replica.Member] : -1;
            if (
                peer >= 0
                && ReferenceEquals(Peers[peer], _old.Peers[slot->Peer])
                && Peers[peer].Incarnation == replica.Incarnation
            )
                return peer;
        }
        return -1;
    }
}
