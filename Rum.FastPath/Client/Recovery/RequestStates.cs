using Rum.Core;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Client;

/// <summary>Takes a request out of whatever state it is in: to be routed again, to wait, to fail or to end.</summary>
internal sealed unsafe class RequestStates(
    PageClientOptions options,
    RequestTable slots,
    PageAssemblies assemblies,
    ChangeOrder changes,
    RouteTable routes
)
{
    /// <summary>Takes a request out of its list, and gives back what it holds at its peer.</summary>
    public void Detach(int index)
    {
        RequestSlot* slot = slots[index];
        switch (slot->State)
        {
            case RequestState.Queued or RequestState.Sent:
                if (slot->State == RequestState.Sent && slot->Image != null)
                    Withdraw(index);
                slots.RemoveFrom(routes.Peers[slot->Peer], index);
                break;
            case RequestState.Parked:
                slots.Remove(ref slots.Parked, index);
                break;
            case RequestState.Direct:
                slots.Remove(ref slots.Direct, index);
                break;
            case RequestState.Failing:
                slots.Remove(ref slots.Failing, index);
                break;
            case RequestState.Fencing:
                slots.Fencing--;
                break;
            case RequestState.Spread:
                while (slot->FirstLeg >= 0)
                    EndLeg(slot->FirstLeg);
                break;
        }
        slot->State = RequestState.Free;
    }

    /// <summary>No silo can take a request now. It is routed again after a while, or with the next view.</summary>
    public void Park(int index)
    {
        Detach(index);
        RequestSlot* slot = slots[index];
        slot->State = RequestState.Parked;
        slot->SentNs = options.NowNs;
        slot->Peer = -1;
        slot->Missing = 0;
        assemblies.RemoveAll(ref slot->FirstAssembly);
        slots.Append(ref slots.Parked, index);
    }

    /// <summary>Parks a request, and asks for a newer view.</summary>
    public void AwaitView(int index)
    {
        Park(index);
        routes.ReportStale();
    }

    /// <summary>The next poll reports the failure; that of a leg is its change's.</summary>
    public void Fail(int index, PageStatus status)
    {
        if (slots[index]->Parent >= 0)
            index = slots[index]->Parent;
        RequestSlot* slot = slots[index];
        // A clone that failed is freed, and must not hold back the mark of its source, which has the same token.
        if (slot->IsChange && slot->Source == 0)
            changes.BecomesUnsure(slot);
        Detach(index);
        slot->State = RequestState.Failing;
        slot->Failure = status;
        // A read's pages complete one by one, a change's together.
        if (slot->Kind != RequestKind.Read)
            slot->Pending = 1;
        slots.Append(ref slots.Failing, index);
    }

    /// <summary>Fails the requests with this cookie as TimedOut, and returns how many there were.</summary>
    public int Cancel(ulong cookie)
    {
        int count = 0;
        for (int i = 0; i < slots.Count; i = slots.NextRequest(i))
        {
            if (slots[i]->Cookie != cookie || slots[i]->State is RequestState.Free or RequestState.Failing)
                continue;
            Fail(i, PageStatus.TimedOut);
            count++;
        }
        return count;
    }

    /// <summary>Frees the slot of a request or a question.</summary>
    public void End(int index)
    {
        Detach(index);
        RequestSlot* slot = slots[index];
        assemblies.RemoveAll(ref slot->FirstAssembly);
        if (slot->IsChange)
            changes.Remove(index);
        slots.Give(index);
    }

    public void EndLeg(int index)
    {
        Detach(index);
        slots.RemoveLeg(index);
    }

    // A retransmission may still wait for any of the drivers, but the image returns to its owner, who may unmap it.
    private void Withdraw(int index)
    {
        foreach (ClientPort port in routes.Ports)
            if (port.Link.Count > 0)
                port.Link.Withdraw((uint)index);
    }
}
