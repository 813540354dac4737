using System.Numerics;
using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Client;

/// <summary>
/// Sends routed requests. Each waits in a queue of its peer until the congestion window, the silo's credits and the
/// driver have room, and its frames then go into the driver's batch. Reads on demand go first, and the others in their
/// order.
/// </summary>
internal sealed unsafe partial class RequestSender(
    PageClientOptions options,
    RequestTable slots,
    PageAssemblies assemblies,
    ChangeOrder changes,
    RouteTable routes,
    FrameLengths lengths,
    Relays relays
)
{
    // Pages beyond a silo's credits that reads on demand may have in flight.
    private const int DemandCredits = 16;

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
        (slot->State, slot->IsLost) = (RequestState.Queued, false);
        slot->Order = peer.NextOrder();
        slots.Append(ref peer.QueueOf(slot), index);
        // Only this one: the caller may be walking through the peer's lists.
        if (isNext)
            SendFirst(peer, index);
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
            writes = true;
        while (true)
        {
            int read = reads ? (peer.Demands.First >= 0 ? peer.Demands.First : peer.Reads.First) : -1,
                change = writes ? peer.Changes.First : -1;
            bool isRead =
                read >= 0 && (change < 0 || slots[read]->OnDemand || slots[read]->Order < slots[change]->Order);
            if (!isRead && change < 0)
                break;
            Outcome outcome = SendFirst(peer, isRead ? read : change);
            if (outcome == Outcome.PeerIsFull)
                break;
            // The directions have a window each: a full one does not hold up the other.
            if (outcome == Outcome.WindowIsFull)
                (reads, writes) = (reads && !isRead, writes && isRead);
        }
        return peer.LastOrder != before;
    }

    /// <summary>Sends the first request of a queue, or as much of a read as the window has room for.</summary>
    private Outcome SendFirst(ClientPeer peer, int index)
    {
        RequestSlot* slot = slots[index];
        if (peer.IsUnresponsive && !GoesToUnresponsive(peer, slot))
            return Outcome.PeerIsFull;
        CongestionWindow? window = peer.IsOutsideWindow ? null : peer.Port.WindowFor(slot);
        long nowNs = options.NowNs;
        if (slot->Kind == RequestKind.Read)
            slot->Cost = BitOperations.PopCount(slot->Pending);
        int pages = window?.Grant(slot->Cost, slots.CanSplit(index), slot->OnDemand, peer.RoundTrip.BaseNs, nowNs)
            ?? slot->Cost;
        if (pages == 0 && window is not null)
            return Outcome.WindowIsFull;
        // Credits limit what waits in the silo, which replies on the wire do not.
        int credits = peer.Credits + (peer.Relay is null ? peer.Port.RepliesOnTheWire : 0);
        if (peer.InFlight > 0 && peer.InFlight + pages > credits + (slot->OnDemand ? DemandCredits : 0))
            return Outcome.PeerIsFull;
        ref SlotList queue = ref peer.QueueOf(slot);
        if (pages < slot->Cost)
        {
            assemblies.RemoveAll(ref slot->FirstAssembly);
            index = slots.SplitOff(index, pages);
            slot = slots[index];
            slots.PutFirst(ref queue, index);
        }
        FrameFlags transmission = slot->FirstSentNs == 0 ? FrameFlags.Original : FrameFlags.Repeat;
        if (!TrySend(peer, index, slot->IsLost ? transmission | FrameFlags.Resend : transmission, nowNs))
            return Outcome.PeerIsFull;
        slots.Remove(ref queue, index);
        slots.Append(ref peer.Sent, index);
        slot->State = RequestState.Sent;
        peer.NoteSent(slot, transmission);
        peer.InFlight += slot->Cost;
        if (slot->FirstSentNs == 0)
            slot->FirstSentNs = nowNs;
        slot->InWindow = window is null ? 0 : pages;
        window?.Sent(pages, peer.RoundTrip.BaseNs, nowNs);
        return Outcome.Sent;
    }

    /// <summary>
    /// An unresponsive silo may be overloaded, so it gets one request. It also gets one read that
    /// another replica could answer, because the queued reads fail over with that one.
    /// </summary>
    private bool GoesToUnresponsive(ClientPeer peer, RequestSlot* slot)
    {
        for (int i = peer.Sent.First; i >= 0; i = slots[i]->Next)
            if (!slot->Others || slots[i]->Others)
                return false;
        return true;
    }

    /// <summary>
    /// Puts a request's frames into the driver's batch; of a read, only for the missing pages whose bits are set in
    /// <paramref name="pages"/>. False: there is no room now.
    /// </summary>
    public bool TrySend(ClientPeer peer, int index, FrameFlags flags, long nowNs, ulong pages = ulong.MaxValue)
    {
        RequestSlot* slot = slots[index];
        if (slot->Late > 0 || peer.Sending.Narrow || peer.Receiving.Narrow)
            lengths.Choose(peer, slot);
        if (!TryAddFrames(peer.Relay ?? peer, peer, index, flags, pages))
            return false;
        if (peer.Relay != null && relays.TriesDirectly(peer, (flags & FrameFlags.Resend) != 0, nowNs))
            TryAddFrames(peer, peer, index, flags | FrameFlags.Resend, pages);
        slot->SentNs = nowNs;
        return true;
    }

    // The next hop is the silo itself, or one that forwards to it.
    private bool TryAddFrames(ClientPeer nextHop, ClientPeer peer, int index, FrameFlags flags, ulong pages) =>
        slots[index]->Kind == RequestKind.Read
            ? TryAddRead(nextHop, peer, index, flags, pages)
            : TryAddChange(nextHop, peer, index, flags);

    /// <summary>One frame per run of pages that are wholly missing, and one per page that lacks fragments.</summary>
    private bool TryAddRead(ClientPeer nextHop, ClientPeer peer, int index, FrameFlags flags, ulong pages)
    {
        RequestSlot* slot = slots[index];
        FrameLink link = nextHop.Port.Link;
        bool added = false;
        // The silo knows only its own end of the path.
        FrameFlags size = nextHop.LongPart <= FrameCodec.ShortPayload ? FrameFlags.Short : FrameFlags.None;
        for (ulong left = slot->Pending & pages; left != 0; )
        {
            int first = BitOperations.TrailingZeroCount(left);
            ulong page = slot->Page + (ulong)first;
            ulong fragments = assemblies.Missing(slot->FirstAssembly, page);
            int run = 1;
            if (fragments == 0)
            {
                while (
                    first + run < slot->Count
                    && (left & (1UL << (first + run))) != 0
                    && assemblies.Missing(slot->FirstAssembly, page + (ulong)run) == 0
                )
                    run++;
            }
            // What doesn't fit now is still missing at the next timeout.
            if (!link.MakeRoom(1))
                return added;
            var read = (ReadRequest*)BeginFrame(nextHop, peer, index, flags);
            read->Header.Flags |= size;
            read->FirstPage = page;
            read->PageCount = (ushort)run;
            read->FragmentMask = fragments;
            read->WriteToken = slot->Token;
            link.Add(AddressOf(nextHop, peer, slot), null);
            added = true;
            left &= ~((run == 64 ? ulong.MaxValue : (1UL << run) - 1) << first);
        }
        return added;
    }

    /// <summary>Begins a frame with the fields that all requests have.</summary>
    private FrameHeader* BeginFrame(ClientPeer nextHop, ClientPeer peer, int index, FrameFlags flags)
    {
        RequestSlot* slot = slots[index];
        FrameHeader* header = nextHop.Port.Link.Begin(slot->FrameType);
        bool singly = nextHop.Offload.LosesSegments || (flags & FrameFlags.Resend) != 0;
        header->Flags =
            flags
            | ((slot->Flags & SegmentFlags.Sparse) != 0 ? FrameFlags.Sparse : FrameFlags.None)
            | (slot->Frames != SlotFrames.Long ? FrameFlags.Short : FrameFlags.None)
            | (singly ? FrameFlags.Unsegmented : FrameFlags.None)
            | (nextHop != peer ? FrameFlags.Relay : FrameFlags.None);
        header->Generation = routes.Map!.FrameGeneration;
        header->Epoch = slot->Epoch;
        header->Incarnation = peer.Incarnation.Value;
        header->Session = routes.SessionFor(relayed: nextHop != peer);
        header->Shard = slot->Shard;
        var request = (AnyRequest*)header;
        request->RequestSlot = (uint)index;
        request->RequestCounter = slot->Counter;
        request->Segment = slot->Segment;
        // Twice the writes on the wire show whether the path carries more.
        request->ExtraCredits = (byte)(2 * nextHop.Port.Outgoing.PathPages / AnyRequest.CreditUnit);
        return header;
    }

    // A silo forwards on its first engine.
    private static PeerAddress AddressOf(ClientPeer nextHop, ClientPeer peer, RequestSlot* slot) =>
        nextHop == peer ? peer.AddressOf(slot) : nextHop.Address;
}
