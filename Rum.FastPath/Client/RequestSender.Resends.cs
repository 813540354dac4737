using System.Numerics;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Client;

/// <content>
/// Loss detection and retransmission. An engine replies in order, so an overdue request is lost if a later one has been
/// answered (as in RACK, RFC 8985); only that, or a silo's report, counts as congestion. Without such proof the silo
/// may merely be slow: then only the last page asked of it is probed, and the reply proves the loss of the others.
/// </content>
internal sealed unsafe partial class RequestSender
{
    /// <summary>A reply has come for the page at this place of a request.</summary>
    public void Answered(ClientPeer peer, int index, ulong place, long nowNs)
    {
        RequestSlot* slot = slots[index];
        if (slot->State != RequestState.Sent)
            return;
        ref long answered = ref peer.ProgressOf(slot).LastAnswered;
        answered = Math.Max(answered, PositionOf(slot, (int)Math.Min(place, slot->Count - 1u)));
        if (slot->IsTimed)
        {
            slot->IsTimed = false;
            // The poll's time may be from before the request was sent.
            long cameNs = options.NowNs;
            peer.BaseRoundTrip.Add(cameNs - slot->AskedNs, cameNs);
            peer.Port.WindowFor(slot)!.Measured(slot->AskedNs, peer.BaseRoundTrip.Ns, cameNs);
        }
        if (slot->Count == 1)
            return;
        // The rest is not late.
        slot->SentNs = nowNs;
        slots.MoveLast(ref peer.Sent, index);
    }

    /// <summary>The silo has a part of a write: what misses goes at once.</summary>
    public void SendMissing(int index, ulong missing)
    {
        RequestSlot* slot = slots[index];
        if (slot->State != RequestState.Sent || slot->Kind != RequestKind.Write || slot->Image == null)
            return;
        ClientPeer peer = routes.Peers[slot->Peer];
        slot->Missing = missing;
        lengths.NoteMissing(peer, slot);
        NoteLoss(peer, slot);
        // No room: the time-out sends it.
        if (missing != 0 && SendAgain(peer, index))
            slot->Resent = true;
    }

    /// <summary>
    /// Asks a silent replica once more, for short frames. False: this request isn't the one that does.
    /// </summary>
    public bool TryScout(ClientPeer peer, int index, long nowNs) =>
        FrameLengths.Scouts(peer, slots[index], nowNs) && SendAgain(peer, index);

    /// <summary>Sends again what was not answered in time.</summary>
    public void ResendDue(ClientPeer peer, long nowNs)
    {
        bool timedOut = false;
        while (peer.Sent.First >= 0)
        {
            int index = peer.Sent.First;
            RequestSlot* slot = slots[index];
            long waited = nowNs - slot->SentNs;
            if (waited < peer.WaitNs(slot->Probes))
                break;
            bool isLate = waited >= peer.ResendAfterNs,
                isLost =
                    peer.ProgressOf(slot).LastAnswered
                    > PositionOf(slot, BitOperations.TrailingZeroCount(slot->Pending));
            if (isLost)
                NoteLoss(peer, slot);
            if (isLost && slot->Kind == RequestKind.Read)
            {
                Requeue(peer, index, isLate);
                continue;
            }
            if (!(isLate ? TryTimeOut(peer, index, nowNs) : TryProbe(peer, index, isLost)))
                break;
            timedOut |= isLate;
            slot->SentNs = nowNs;
            slots.MoveLast(ref peer.Sent, index);
        }
        if (!timedOut)
            return;
        peer.TimedOut();
        // Its requests must not keep the window from the other silos.
        for (int i = peer.IsUnresponsive ? peer.Sent.First : -1; i >= 0; i = slots[i]->Next)
            LeaveWindow(peer, slots[i]);
    }

    /// <summary>When the first request at a silo is sent again; only where there is one.</summary>
    public long NextResendNs(ClientPeer peer)
    {
        RequestSlot* first = slots[peer.Sent.First];
        return first->SentNs + peer.WaitNs(first->Probes);
    }

    /// <summary>Orders the pages of all requests to a peer as its replies come.</summary>
    private static long PositionOf(RequestSlot* slot, int place) => (slot->Order * FrameCodec.ReadPagesMax) + place;

    /// <summary>Lost pages are requested again within the window, or they would overflow the same queue.</summary>
    private void Requeue(ClientPeer peer, int index, bool isLate)
    {
        RequestSlot* slot = slots[index];
        if (isLate)
            (slot->Late, counts.Value.Resends) = (slot->Late + 1, counts.Value.Resends + 1);
        else
            (slot->Probes, counts.Value.Probes) = ((byte)(slot->Probes + 1), counts.Value.Probes + 1);
        Remove(index);
        (slot->State, slot->Order) = (RequestState.Queued, 0);
        slots.PutFirst(ref peer.QueueOf(slot), index);
    }

    private bool TryTimeOut(ClientPeer peer, int index, long nowNs)
    {
        RequestSlot* slot = slots[index];
        relays.TurnAway(peer, frames.Session, nowNs);
        slot->Late++;
        if (!TryResend(peer, index))
        {
            slot->Late--;
            return false;
        }
        slot->Resent = true;
        counts.Value.Resends++;
        return true;
    }

    private bool TryProbe(ClientPeer peer, int index, bool isLost)
    {
        RequestSlot* slot = slots[index];
        if (isLost || slot->Order == peer.ProgressOf(slot).LastSent)
        {
            ulong last = 1UL << BitOperations.Log2(slot->Pending);
            if (!(isLost ? TryResend(peer, index) : TryAddFrames(peer, index, resend: true, options.NowNs, last)))
                return false;
            slot->IsTimed = false;
            counts.Value.Probes++;
        }
        slot->Probes++;
        return true;
    }

    private bool SendAgain(ClientPeer peer, int index)
    {
        if (!TryResend(peer, index))
            return false;
        slots.MoveLast(ref peer.Sent, index);
        counts.Value.Resends++;
        return true;
    }

    private bool TryResend(ClientPeer peer, int index)
    {
        if (!TryAddFrames(peer, index, resend: true, options.NowNs))
            return false;
        slots[index]->Order = peer.ProgressOf(slots[index]).LastSent = peer.NextOrder();
        slots[index]->AskedNs = slots[index]->SentNs;
        slots[index]->IsTimed = false;
        return true;
    }

    private void NoteLoss(ClientPeer peer, RequestSlot* slot)
    {
        if (peer.Port.WindowFor(slot) is { } window && window.Lost(slot->AskedNs, options.NowNs))
            counts.Value.CongestionEvents++;
    }
}
