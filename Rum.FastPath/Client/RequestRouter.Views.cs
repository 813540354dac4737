using Rum.Core;

namespace Rum.FastPath.Client;

/// <content>What a new view does to requests that are on their way; and what always holds.</content>
internal sealed unsafe partial class RequestRouter
{
    /// <summary>
    /// Requests whose place didn't change stay where they are, in their silo's lists under its new number: what is on
    /// its way isn't sent again. The others leave their lists while the old peers still stand, and rest until they are
    /// routed anew.
    /// </summary>
    public void Follow(RouteChange change)
    {
        // Fences first: a write that waits for one can only stay if it does.
        for (int i = slots.Capacity; i < slots.QuestionsEnd; i++)
        {
            RequestSlot* slot = slots[i];
            if (slot->TakesOver || slot->State is not (RequestState.Queued or RequestState.Sent))
                continue;
            int stays = change.PeerThatStays(slot);
            if (stays >= 0)
            {
                slot->Peer = stays;
                continue;
            }
            int fence = fences.Find(slot->Segment, routes.Peers[slot->Peer].Incarnation.Value);
            if (fence >= 0)
                fences[fence] = default;
            End(i);
        }
        for (int i = 0; i < slots.Count; i = slots.NextRequest(i))
        {
            RequestSlot* slot = slots[i];
            if (slot->State != RequestState.Spread)
                Follow(i, change);
            // One epoch for all replicas: in another one all must acknowledge anew.
            else if (!change.Stands(slot))
                Park(i);
            else
                for (int leg = slot->FirstLeg; leg >= 0; leg = slots[leg]->NextLeg)
                    Follow(leg, change);
        }
    }

    /// <summary>
    /// Checks its lists, and that whoever waits for a token to be recorded waits for a question. Slow.
    /// </summary>
    public void CheckInvariants(bool[] seen)
    {
        slots.CheckList(_parked, RequestState.Parked, seen);
        slots.CheckList(_failing, RequestState.Failing, seen);
        int fencing = 0;
        for (int i = 0; i < slots.Count; i++)
        {
            RequestSlot* slot = slots[i];
            if (slot->State == RequestState.Spread)
            {
                Invariant.Check(slot->FirstLeg >= 0);
                seen[i] = true;
            }
            if (slot->State != RequestState.Fencing)
                continue;
            int fence = fences.Find(slot->Segment, routes.Peers[slot->Peer].Incarnation.Value);
            Invariant.Check(fence >= 0 && fences[fence].Asking && IsAsked(slot));
            seen[i] = true;
            fencing++;
        }
        Invariant.Check(fencing == _fencing);
    }

    private void Follow(int index, RouteChange change)
    {
        RequestSlot* slot = slots[index];
        if (slot->State == RequestState.Direct)
            Park(index);
        if (slot->State is not (RequestState.Queued or RequestState.Sent or RequestState.Fencing))
            return;
        int stays = change.PeerThatStays(slot);
        if (stays >= 0 && slot->State == RequestState.Fencing)
        {
            int fence = fences.Find(slot->Segment, change.Peers[stays].Incarnation.Value);
            if (fence < 0 || !fences[fence].Asking)
                stays = -1;
        }
        if (stays < 0)
            Park(index);
        else
            slot->Peer = stays;
    }

    private bool IsAsked(RequestSlot* waiting)
    {
        for (int i = slots.Capacity; i < slots.QuestionsEnd; i++)
        {
            RequestSlot* slot = slots[i];
            if (
                slot->Kind == RequestKind.Fence
                && !slot->TakesOver
                && slot->State is RequestState.Queued or RequestState.Sent
                && slot->Segment == waiting->Segment
                && slot->Peer == waiting->Peer
            )
                return true;
        }
        return false;
    }
}
