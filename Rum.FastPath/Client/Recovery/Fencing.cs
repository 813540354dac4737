using System.Runtime.CompilerServices;
using Rum.Core;

namespace Rum.FastPath.Client;

/// <summary>
/// Has a silo record a segment's write token before the writer's first request there. That includes reads, or a late
/// write of a predecessor whose session has expired could change what was read.
/// </summary>
internal sealed unsafe class Fencing(
    PageClient client,
    RequestTable slots,
    RequestStates states,
    RouteTable routes,
    FenceTable fences,
    RequestSender sender,
    StrongBox<PageClientCounters> counts
)
{
    /// <summary>Lets a request wait until its peer has recorded its token.</summary>
    public void Await(int index)
    {
        RequestSlot* slot = slots[index];
        int fence = fences.FindOrAdd(slot->Segment, routes.Peers[slot->Peer].Incarnation.Value);
        if (fence < 0 || (!fences[fence].Asking && !TryAsk(fence, slot)))
        {
            states.Park(index);
            return;
        }
        slot->State = RequestState.Fencing;
        slots.Fencing++;
    }

    /// <summary>A silo has replied to a Fence: the requests that wait for it go on.</summary>
    public void Answered(int index, PageStatus status)
    {
        RequestSlot question = *slots[index];
        ulong incarnation = routes.Peers[question.Peer].Incarnation.Value;
        states.End(index);
        int fence = fences.Find(question.Segment, incarnation);
        if (fence >= 0)
        {
            fences[fence].Asking = false;
            if (status != PageStatus.Ok)
                fences[fence] = default;
        }
        if (status == PageStatus.Ok)
            counts.Value.Fences++;
        for (int i = 0; i < slots.Count && slots.Fencing > 0; i++)
        {
            RequestSlot* slot = slots[i];
            if (slot->State != RequestState.Fencing || slot->Segment != question.Segment || slot->Peer != question.Peer)
                continue;
            switch (status)
            {
                case PageStatus.Ok:
                    states.Detach(i);
                    client.Route(i);
                    break;
                case PageStatus.StaleIncarnation
                or PageStatus.StaleEpoch
                or PageStatus.NotReady
                or PageStatus.NotFenced:
                    counts.Value.Rerouted++;
                    states.AwaitView(i);
                    break;
                default:
                    states.Fail(i, status);
                    break;
            }
        }
    }

    /// <summary>Checks that each waiting request has a Fence under way, and notes it as seen. Slow.</summary>
    public void CheckInvariants(bool[] seen)
    {
        int waiting = 0;
        for (int i = 0; i < slots.Count; i++)
        {
            RequestSlot* slot = slots[i];
            if (slot->State != RequestState.Fencing)
                continue;
            int fence = fences.Find(slot->Segment, routes.Peers[slot->Peer].Incarnation.Value);
            Invariant.Check(fence >= 0 && fences[fence].Asking && IsAsked(slot));
            seen[i] = true;
            waiting++;
        }
        Invariant.Check(waiting == slots.Fencing);
    }

    private bool TryAsk(int fence, RequestSlot* writer)
    {
        int index = slots.TakeQuestion(RequestKind.Fence);
        if (index < 0)
            return false;
        RequestSlot* slot = slots[index];
        slot->Segment = writer->Segment;
        slot->Token = writer->Token;
        slot->Flags = writer->Flags;
        slot->Shard = writer->Shard;
        slot->Epoch = writer->Epoch;
        slot->Peer = writer->Peer;
        slot->Unlevel = writer->Unlevel;
        fences[fence].Asking = true;
        fences[fence].Token = writer->Token;
        sender.Enqueue(index);
        return true;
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
