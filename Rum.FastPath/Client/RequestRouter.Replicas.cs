using Rum.Core;
using Rum.Core.Council;

namespace Rum.FastPath.Client;

/// <content>
/// Pages with several replicas. A change goes to all of them, in sync or learning, side by side, and is done when all
/// have acknowledged it in one epoch: one leg for each, a request like any other but that its end is a part of the
/// change's. A read goes to the replica on this host, if there is one, else to the lead, and elsewhere when that is
/// silent.
/// </content>
internal sealed unsafe partial class RequestRouter
{
    /// <summary>A leg is acknowledged. True: it was the last one, and the change is done.</summary>
    public bool EndOfLeg(int index, out int change)
    {
        change = slots[index]->Parent;
        EndLeg(index);
        return slots[change]->FirstLeg < 0;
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
                if (!sender.TryScout(peer, i, nowNs))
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

    private void Spread(int index, in ShardPlace place)
    {
        for (int i = 0; i < place.Count; i++)
        {
            if (routes.PeerOf(routes.Map!.Replica(place, i)) >= 0)
                continue;
            Park(index);
            routes.ReportStale();
            return;
        }
        RequestSlot* slot = slots[index];
        slot->State = RequestState.Spread;
        for (int i = 0; i < place.Count; i++)
            slots.AddLeg(index, i);
        for (int leg = slot->FirstLeg; leg >= 0; )
        {
            // Sending it may end nothing here: answers come in Poll only.
            int next = slots[leg]->NextLeg;
            RouteLeg(leg);
            leg = next;
        }
    }

    private void RouteLeg(int index)
    {
        RequestSlot* slot = slots[index];
        ref readonly ShardPlace place = ref routes.Map!.Place(new ShardId(slot->Shard));
        // A view that changes the epoch ends all legs, so this is the same list of replicas still.
        Invariant.Check(place.Epoch == slot->Epoch && slot->Replica < place.Count);
        int peer = routes.PeerOf(routes.Map.Replica(place, slot->Replica));
        if (peer < 0)
        {
            Park(index);
            routes.ReportStale();
            return;
        }
        slot->Peer = peer;
        if (EnsureFence(index))
            sender.Enqueue(index);
    }

    private void EndLeg(int index)
    {
        Detach(index);
        slots.RemoveLeg(index);
    }

    /// <summary>
    /// The replica to read from: of those in sync that aren't known to be silent the one on this host, else the first;
    /// -1 when there is no way to any.
    /// </summary>
    private int ReadPeer(RequestSlot* slot, in ShardPlace place)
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

    /// <summary>When a read that could go elsewhere has waited long enough for this replica.</summary>
    private long MoveNs(RequestSlot* slot, ClientPeer peer) =>
        peer.Port.Hung ? 0 : slot->SentNs + (options.ReadElsewhereNs << Math.Min((int)slot->Moves, 6));

    private void MoveRead(int index)
    {
        RequestSlot* slot = slots[index];
        if (slot->Moves < byte.MaxValue)
            slot->Moves++;
        slot->Resent = true;
        slot->Late++;
        // What the next replica says to short frames shows nothing: it had no long ones.
        if (slot->Frames == SlotFrames.ShortAfterLong)
            slot->Frames = SlotFrames.Short;
        Detach(index);
        assemblies.RemoveAll(ref slot->FirstAssembly);
        counts.Value.ReadsMoved++;
        Route(index);
    }
}
