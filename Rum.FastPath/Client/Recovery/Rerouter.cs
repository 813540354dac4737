using System.Numerics;
using System.Runtime.CompilerServices;
using Rum.Core;

namespace Rum.FastPath.Client;

/// <summary>
/// Routes a request again when a silo has refused it or the view has changed, and reports it if it has failed.
/// </summary>
internal sealed unsafe class Rerouter(
    PageClient client,
    PageClientOptions options,
    RequestTable slots,
    RequestStates states,
    RouteTable routes,
    FenceTable fences,
    TakeOvers takeOvers,
    StrongBox<PageClientCounters> counts
)
{
    /// <summary>When the first parked request is tried again; only while there is one.</summary>
    public long NextRetryNs => slots[slots.Parked.First]->SentNs + options.ParkNs;

    public void Refused(int index, PageStatus status)
    {
        RequestSlot* slot = slots[index];
        switch (status)
        {
            case PageStatus.StaleIncarnation or PageStatus.StaleEpoch or PageStatus.NotReady:
                counts.Value.Rerouted++;
                // A leg waits alone: what the others acknowledge in this epoch counts.
                states.AwaitView(index);
                break;
            case PageStatus.NotFenced:
                fences.Forget(slot->Segment, routes.Peers[slot->Peer].Incarnation.Value);
                states.Detach(index);
                client.Route(index);
                break;
            default:
                states.Fail(index, status);
                break;
        }
    }

    /// <summary>Routes the requests that have been parked long enough; with <see cref="long.MaxValue"/>, all.</summary>
    public void RetryParked(long nowNs)
    {
        // Only those parked before this call: one that is parked again goes to the end, and asks for a view again.
        int last = slots.Parked.Last;
        for (bool more = last >= 0; more; )
        {
            int index = slots.Parked.First;
            if (nowNs != long.MaxValue && nowNs - slots[index]->SentNs < options.ParkNs)
                return;
            more = index != last;
            routes.ForgetStaleReport();
            states.Detach(index);
            client.Route(index);
        }
    }

    /// <summary>Completes the pages of failed requests, and returns how many.</summary>
    public int ReportFailures(Span<PageCompletion> completions)
    {
        int count = 0;
        while (slots.Failing.First >= 0 && count < completions.Length)
        {
            int index = slots.Failing.First;
            RequestSlot* slot = slots[index];
            if (slot->TakesOver)
            {
                takeOvers.NotLevelled(index);
                continue;
            }
            int place = BitOperations.TrailingZeroCount(slot->Pending);
            completions[count++] = slot->CompletionOf((long)slot->Page + place, slot->Failure);
            counts.Value.Failed++;
            slot->Pending &= slot->Pending - 1;
            if (slot->Pending == 0)
                states.End(index);
        }
        return count;
    }

    /// <summary>
    /// Before a new view comes into force. Requests whose replica stays remain in its lists, under its new number, and
    /// are not sent again. The others leave their lists while the old peers still exist, and are parked.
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
            states.End(i);
        }
        for (int i = 0; i < slots.Count; i = slots.NextRequest(i))
        {
            RequestSlot* slot = slots[i];
            if (slot->State != RequestState.Spread)
                Follow(i, change);
            // One epoch for all replicas: in another one all must acknowledge anew.
            else if (!change.Stands(slot))
                states.Park(i);
            else
                for (int leg = slot->FirstLeg; leg >= 0; leg = slots[leg]->NextLeg)
                    Follow(leg, change);
        }
    }

    private void Follow(int index, RouteChange change)
    {
        RequestSlot* slot = slots[index];
        if (slot->State == RequestState.Direct)
            states.Park(index);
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
            states.Park(index);
        else
            slot->Peer = stays;
    }
}
