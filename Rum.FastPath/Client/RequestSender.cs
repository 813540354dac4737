using System.Numerics;
using System.Runtime.CompilerServices;
using Rum.Core;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Client;

/// <summary>
/// Requests at their silos: queued while the silo's credits, the congestion window or the driver have no room, and then
/// sent. Reads on demand go first, and the others in their order. The lists are the peers'.
/// </summary>
internal sealed unsafe partial class RequestSender(
    PageClientOptions options,
    RequestTable slots,
    PageAssemblies assemblies,
    RouteTable routes,
    RequestFrames frames,
    FrameLengths lengths,
    Relays relays,
    StrongBox<PageClientCounters> counts
)
{
    private int _firstPeer;

    private enum Outcome : byte
    {
        Sent,
        WindowIsFull,
        PeerIsFull,
    }

    /// <summary>Sends a request that is in no list to its peer, or queues it there.</summary>
    public void Enqueue(int index)
    {
        RequestSlot* slot = slots[index];
        ClientPeer peer = routes.Peers[slot->Peer];
        bool isNext = slot->OnDemand ? peer.Demands.First < 0 : !peer.HasQueued;
        slot->State = RequestState.Queued;
        slot->Order = peer.NextOrder();
        slots.Append(ref peer.QueueOf(slot), index);
        // Only this one: the caller may be walking through the peer's lists.
        if (isNext)
            SendFirst(peer, index);
    }

    /// <summary>Takes a request from its peer, and gives back what it holds there.</summary>
    public void Remove(int index)
    {
        RequestSlot* slot = slots[index];
        ClientPeer peer = routes.Peers[slot->Peer];
        if (slot->State == RequestState.Queued)
        {
            slots.Remove(ref peer.QueueOf(slot), index);
            return;
        }
        slots.Remove(ref peer.Sent, index);
        peer.InFlight -= slot->Cost;
        LeaveWindow(peer, slot);
        // Sent once more, not taken by the driver yet, and answered meanwhile: the image is its owner's again, who may
        // unmap it. By whichever way it went.
        if (slot->Image == null)
            return;
        foreach (ClientPort port in routes.Ports)
            if (port.Link.Count > 0)
                port.Link.Withdraw((uint)index);
    }

    /// <summary>A whole page of a read has come.</summary>
    public static void PageCame(ClientPeer peer, RequestSlot* slot)
    {
        slot->Probes = 0;
        if (slot->InWindow == 0)
            return;
        slot->InWindow--;
        peer.Port.WindowFor(slot)!.Delivered(1);
    }

    /// <summary>A write has been acknowledged.</summary>
    public static void WriteCame(ClientPeer peer, RequestSlot* slot)
    {
        peer.Port.WindowFor(slot)?.Delivered(slot->InWindow);
        slot->InWindow = 0;
    }

    /// <summary>Sends what has waited. Silos share the windows, so they take turns in being first.</summary>
    public void SendQueued()
    {
        foreach (ClientPort port in routes.Ports)
            port.ForgetDue();
        ClientPeer[] peers = routes.Peers;
        int first = _firstPeer;
        for (int i = 0; i < peers.Length; i++)
        {
            int turn = (first + i) % peers.Length;
            if (peers[turn].HasQueued && SendQueued(peers[turn]))
                _firstPeer = turn + 1;
        }
    }

    /// <summary>True: something was sent.</summary>
    private bool SendQueued(ClientPeer peer)
    {
        long before = peer.LastOrder;
        bool reads = true,
            changes = true;
        while (true)
        {
            int read = reads ? (peer.Demands.First >= 0 ? peer.Demands.First : peer.Reads.First) : -1,
                change = changes ? peer.Changes.First : -1;
            bool isRead =
                read >= 0 && (change < 0 || slots[read]->OnDemand || slots[read]->Order < slots[change]->Order);
            if (!isRead && change < 0)
                break;
            Outcome outcome = SendFirst(peer, isRead ? read : change);
            if (outcome == Outcome.PeerIsFull)
                break;
            // The directions have a window each: a full one does not hold up the other.
            if (outcome == Outcome.WindowIsFull)
                (reads, changes) = (reads && !isRead, changes && isRead);
        }
        return peer.LastOrder != before;
    }

    /// <summary>Sends the first request of a queue, or as much of a read as the window has room for.</summary>
    private Outcome SendFirst(ClientPeer peer, int index)
    {
        RequestSlot* slot = slots[index];
        CongestionWindow? window = peer.IsUnresponsive ? null : peer.Port.WindowFor(slot);
        long nowNs = options.NowNs;
        if (slot->Kind == RequestKind.Read)
            slot->Cost = BitOperations.PopCount(slot->Pending);
        int pages = window?.Grant(slot->Cost, slots.CanSplit(index), slot->OnDemand, peer.BaseRoundTrip.Ns, nowNs)
            ?? slot->Cost;
        if (pages == 0 && window is not null)
            return Outcome.WindowIsFull;
        if (!peer.HasCredit(pages, slot->OnDemand))
            return Outcome.PeerIsFull;
        ref SlotList queue = ref peer.QueueOf(slot);
        if (pages < slot->Cost)
        {
            assemblies.RemoveAll(ref slot->FirstAssembly);
            index = slots.SplitOff(index, pages);
            slot = slots[index];
            slots.PutFirst(ref queue, index);
        }
        if (!TryAddFrames(peer, index, resend: false, nowNs))
            return Outcome.PeerIsFull;
        slots.Remove(ref queue, index);
        slots.Append(ref peer.Sent, index);
        slot->State = RequestState.Sent;
        slot->Order = peer.ProgressOf(slot).LastSent = peer.NextOrder();
        peer.InFlight += slot->Cost;
        slot->Resent |= slot->FirstSentNs != 0;
        slot->IsTimed = window is not null && !slot->Resent;
        if (slot->FirstSentNs == 0)
            slot->FirstSentNs = nowNs;
        slot->AskedNs = nowNs;
        slot->InWindow = window is null ? 0 : pages;
        window?.Sent(pages, peer.BaseRoundTrip.Ns, nowNs);
        return Outcome.Sent;
    }

    /// <summary>Puts a request's frames into the driver's batch. False: there is no room now.</summary>
    private bool TryAddFrames(ClientPeer peer, int index, bool resend, long nowNs, ulong pages = ulong.MaxValue)
    {
        RequestSlot* slot = slots[index];
        lengths.Choose(peer, slot);
        if (!frames.TryAdd(peer.Relay ?? peer, peer, index, resend, pages))
            return false;
        if (peer.Relay != null && relays.TriesDirectly(peer, resend, nowNs))
            frames.TryAdd(peer, peer, index, resend: true, pages);
        slot->SentNs = nowNs;
        return true;
    }

    private static void LeaveWindow(ClientPeer peer, RequestSlot* slot)
    {
        peer.Port.WindowFor(slot)?.Release(slot->InWindow);
        slot->InWindow = 0;
    }

    /// <summary>Checks that peers and windows count what the lists hold, and notes the slots as seen. Slow.</summary>
    public void CheckInvariants(bool[] seen)
    {
        int inWindows = 0;
        foreach (ClientPeer peer in routes.Peers)
        {
            foreach (SlotList queue in (ReadOnlySpan<SlotList>)[peer.Demands, peer.Reads, peer.Changes])
                slots.CheckList(queue, RequestState.Queued, seen);
            slots.CheckList(peer.Sent, RequestState.Sent, seen);
            int cost = 0;
            for (int i = peer.Sent.First; i >= 0; i = slots[i]->Next)
                (cost, inWindows) = (cost + slots[i]->Cost, inWindows + slots[i]->InWindow);
            Invariant.Check(cost == peer.InFlight);
        }
        Invariant.Check(inWindows == routes.Ports.Sum(static port => port.Incoming.InFlight + port.Outgoing.InFlight));
    }
}
