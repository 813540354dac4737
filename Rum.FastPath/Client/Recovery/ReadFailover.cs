using System.Runtime.CompilerServices;
using Rum.Core.Council;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Client;

/// <summary>
/// Reads of pages with several replicas. A read goes to the replica on this host if there is one, or else to the
/// primary, and moves to another when that is unresponsive.
/// </summary>
internal sealed unsafe class ReadFailover(
    PageClient client,
    PageClientOptions options,
    RequestTable slots,
    RequestStates states,
    PageAssemblies assemblies,
    RouteTable routes,
    Retransmitter retransmitter,
    StrongBox<PageClientCounters> counts
)
{
    /// <summary>
    /// The replica to read from: of those in sync that aren't known to be silent the one on this host, else the first;
    /// -1 when there is no way to any.
    /// </summary>
    public int ChooseReplica(RequestSlot* slot, in ShardPlace place)
    {
        int any = -1,
            first = -1;
        long now = options.NowNs;
        for (int i = 0; i < place.InSync; i++)
        {
            // After a move the next one in order comes first, so that two that are silent aren't asked in turn while a
            // third would answer.
            int peer = routes.PeerOf(routes.Map!.Replica(place, (i + slot->Moves) % place.InSync));
            if (peer < 0)
                continue;
            if (any < 0)
                any = peer;
            if (routes.Peers[peer].IsSilent(now))
                continue;
            if (slot->Moves > 0 || routes.Peers[peer].Port.Driver.Traits.SameHost)
                return peer;
            if (first < 0)
                first = peer;
        }
        return first >= 0 ? first : any;
    }

    /// <summary>Sends reads that a silent replica lets wait to another one.</summary>
    public void MoveReads(ClientPeer peer, long nowNs)
    {
        bool silent = peer.Port.Hung;
        // Only those that are there now: one for which there is no other replica comes back to the end.
        int last = peer.Sent.Last;
        for (int i = peer.Sent.First; i >= 0; )
        {
            RequestSlot* slot = slots[i];
            int next = i == last ? -1 : slot->Next;
            if (!peer.Port.Hung && nowNs - slot->SentNs < options.ReadElsewhereNs)
                break;
            if (slot->Others && nowNs >= MoveNs(slot, peer))
            {
                if (peer.HeardNs <= slot->SentNs)
                {
                    silent = true;
                    peer.AvoidUntilNs = nowNs + options.AvoidNs;
                }
                // One late replica may be dead. A second one suggests that the link is congested.
                if (slot->Moves > 0 && slot->Transmission == FrameFlags.Repeat)
                    retransmitter.NoteLoss(peer, slot);
                if (!retransmitter.TryScout(peer, i, nowNs))
                    MoveRead(i);
            }
            i = next;
        }
        if (!silent)
            return;
        MoveQueued(peer.Demands);
        MoveQueued(peer.Reads);
    }

    /// <summary>When the first read at a peer is to go elsewhere.</summary>
    public long NextMoveNs(ClientPeer peer)
    {
        for (int i = peer.Sent.First; i >= 0; i = slots[i]->Next)
            if (slots[i]->Others)
                return MoveNs(slots[i], peer);
        return long.MaxValue;
    }

    /// <summary>Only those that are in the queue now: one that finds no other replica comes back to its end.</summary>
    private void MoveQueued(SlotList queue)
    {
        for (int i = queue.First; i >= 0; )
        {
            int next = i == queue.Last ? -1 : slots[i]->Next;
            if (slots[i]->Others)
                MoveRead(i);
            i = next;
        }
    }

    /// <summary>
    /// When a read that could go elsewhere has waited long enough for this replica. Behind a long queue that is later,
    /// or every page would come from several.
    /// </summary>
    private long MoveNs(RequestSlot* slot, ClientPeer peer)
    {
        long waitNs = Math.Max(options.ReadElsewhereNs << Math.Min((int)slot->Moves, 6), peer.RoundTrip.SuspectNs);
        return peer.Port.Hung ? 0 : slot->SentNs + waitNs;
    }

    private void MoveRead(int index)
    {
        RequestSlot* slot = slots[index];
        if (slot->Moves < byte.MaxValue)
            slot->Moves++;
        slot->Late++;
        // What the next replica says to short frames shows nothing: it had no long ones.
        if (slot->Frames == SlotFrames.ShortAfterLong)
            slot->Frames = SlotFrames.Short;
        states.Detach(index);
        assemblies.RemoveAll(ref slot->FirstAssembly);
        counts.Value.ReadsMoved++;
        client.Route(index);
    }
}
