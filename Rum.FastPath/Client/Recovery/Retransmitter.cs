using System.Numerics;
using System.Runtime.CompilerServices;

namespace Rum.FastPath.Client;

/// <summary>
/// Loss detection and retransmission. An engine replies in order, so an overdue request is lost if a later one has been
/// answered (as in RACK, RFC 8985); only that, or a silo's report, counts as congestion. Without such proof the silo
/// may merely be slow: then only the last page asked of it is probed, and the reply proves the loss of the others.
/// </summary>
internal sealed unsafe class Retransmitter(
    PageClientOptions options,
    RequestTable slots,
    RequestStates states,
    RouteTable routes,
    RequestSender sender,
    FrameLengths lengths,
    Relays relays,
    StrongBox<PageClientCounters> counts
)
{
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
            if (waited < peer.RoundTrip.WaitNs(slot->Probes))
                break;
            bool isLate = waited >= peer.RoundTrip.TimeoutNs,
                isLost =
                    peer.ProgressOf(slot).LastAnswered
                    > slot->PositionOf(BitOperations.TrailingZeroCount(slot->Pending));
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
            peer.Port.LeaveWindow(slots[i]);
    }

    /// <summary>Lost pages are requested again within the window, or they would overflow the same queue.</summary>
    private void Requeue(ClientPeer peer, int index, bool isLate)
    {
        RequestSlot* slot = slots[index];
        if (isLate)
            (slot->Late, counts.Value.Resends) = (slot->Late + 1, counts.Value.Resends + 1);
        else
            (slot->Probes, counts.Value.Probes) = ((byte)(slot->Probes + 1), counts.Value.Probes + 1);
        states.Detach(index);
        (slot->State, slot->Order) = (RequestState.Queued, 0);
        slots.PutFirst(ref peer.QueueOf(slot), index);
    }

    private bool TryTimeOut(ClientPeer peer, int index, long nowNs)
    {
        RequestSlot* slot = slots[index];
        relays.TurnAway(peer, routes.Session, nowNs);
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
            if (!(isLost ? TryResend(peer, index) : sender.TrySend(peer, index, resend: true, options.NowNs, last)))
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
        if (!sender.TrySend(peer, index, resend: true, options.NowNs))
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
