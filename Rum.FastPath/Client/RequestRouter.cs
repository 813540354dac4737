using System.Runtime.CompilerServices;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Client;

/// <summary>
/// Where each request is: finds its silo by the view, lets it rest while there is none, and finds another place when
/// the view changes or a silo refuses it. Here requests begin and end.
/// </summary>
internal sealed unsafe partial class RequestRouter(
    PageClientOptions options,
    RequestTable slots,
    PageAssemblies assemblies,
    ChangeOrder changes,
    RouteTable routes,
    FenceTable fences,
    RequestSender sender,
    DirectReads direct,
    StrongBox<PageClientCounters> counts
)
{
    private SlotList _parked = SlotList.Empty,
        _failing = SlotList.Empty;
    private int _fencing;

    /// <summary>The first request that ended without success and isn't reported yet; -1: there is none.</summary>
    public int FirstFailed => _failing.First;

    /// <summary>When the first request that rests is tried again.</summary>
    public long NextRetryNs => _parked.First >= 0 ? slots[_parked.First]->SentNs + options.ParkNs : long.MaxValue;

    /// <summary>Begins a write or a trim: gives it its version, and sends it on its way.</summary>
    public void BeginChange(int index)
    {
        Invariant.Check(slots[index]->Token != 0);
        changes.Add(index);
        Route(index);
    }

    /// <summary>
    /// Finds the silo for a request that is in no list, and sends it there; parks it where there is none now.
    /// </summary>
    public void Route(int index)
    {
        RequestSlot* slot = slots[index];
        // What was acknowledged elsewhere, or in another epoch, doesn't count.
        if (slot->Kind == RequestKind.Write)
            slot->Pending = slot->AllPages;
        if (routes.Map is not { } map)
        {
            Park(index);
            return;
        }
        if (slot->Parent >= 0)
        {
            RouteLeg(index);
            return;
        }
        if (changes.MustWait(slot))
        {
            Park(index);
            return;
        }
        ShardId shard = map.ShardOfPage(new ShardId(slot->FirstShard), slot->Flags, (long)slot->Page);
        ref readonly ShardPlace place = ref map.Place(shard);
        slot->Shard = shard.Value;
        slot->Epoch = place.Epoch;
        if (place.State == ShardState.Lost)
        {
            Fail(index, PageStatus.Lost);
            return;
        }
        if (place.Count > 1 && slot->Kind is (RequestKind.Write or RequestKind.Trim))
        {
            Spread(index, place);
            return;
        }
        bool named = slot->From != 0 && routes.IsInSync(place, slot->From);
        slot->Others = place.InSync > 1 && !named;
        int peer =
            slot->Others ? ReadPeer(slot, place)
            : named ? routes.PeerWith(slot->From)
            : routes.PeerOf(place.Member, place.Incarnation);
        if (peer < 0)
        {
            Park(index);
            routes.ReportStale();
            return;
        }
        slot->Peer = peer;
        if ((slot->Token == 0 || EnsureFence(index)) && !direct.TryAdd(index))
            sender.Enqueue(index);
    }

    /// <summary>A silo refused because one of us is behind: rest, tell the control thread, try again.</summary>
    public void Reroute(int index)
    {
        counts.Value.Rerouted++;
        // A leg rests alone: what its sisters acknowledge in this epoch counts.
        Park(index);
        routes.ReportStale();
    }

    /// <summary>A silo doesn't take a request.</summary>
    public void Refused(int index, PageStatus status)
    {
        RequestSlot* slot = slots[index];
        switch (status)
        {
            case PageStatus.StaleIncarnation or PageStatus.StaleEpoch or PageStatus.NotReady:
                Reroute(index);
                break;
            case PageStatus.NotFenced:
                fences.Forget(slot->Segment, routes.Peers[slot->Peer].Incarnation.Value);
                Detach(index);
                Route(index);
                break;
            default:
                Fail(index, status);
                break;
        }
    }

    /// <summary>Tries again what has rested long enough.</summary>
    public void RetryParked(long nowNs)
    {
        // Only those parked before this call: who is parked again goes to the end, and says again that the view is out
        // of date.
        int last = _parked.Last;
        for (bool more = last >= 0; more; )
        {
            int index = _parked.First;
            if (nowNs != long.MaxValue && nowNs - slots[index]->SentNs < options.ParkNs)
                return;
            more = index != last;
            routes.ForgetStaleReport();
            Detach(index);
            Route(index);
        }
    }

    /// <summary>
    /// A page of a write that goes page by page is acknowledged. True: it was the last one; else the next one goes.
    /// </summary>
    public bool EndOfPage(int index, int place)
    {
        RequestSlot* slot = slots[index];
        ulong left = slot->Pending & ~(1UL << place);
        if (left == 0)
            return true;
        // One that comes twice sends nothing.
        if (left == slot->Pending)
            return false;
        slot->Pending = left;
        slot->Missing = 0;
        Detach(index);
        sender.Enqueue(index);
        return false;
    }

    /// <summary>Gives up the requests with this cookie. Returns how many there were.</summary>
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

    /// <summary>Ends a request or a question: the slot is free.</summary>
    public void End(int index)
    {
        Detach(index);
        RequestSlot* slot = slots[index];
        assemblies.RemoveAll(ref slot->FirstAssembly);
        if (slot->Kind is RequestKind.Write or RequestKind.Trim)
            changes.Remove(index);
        slots.Give(index);
    }

    private void Fail(int index, PageStatus status)
    {
        if (slots[index]->Parent >= 0)
            index = slots[index]->Parent;
        RequestSlot* slot = slots[index];
        // A clone that failed is freed, and must not hold back the mark of its source, which has the same token.
        if (slot->Kind is RequestKind.Write or RequestKind.Trim && slot->Source == 0)
            changes.BecomesUnsure(slot);
        Detach(index);
        slot->State = RequestState.Failing;
        slot->Failure = status;
        // A read's pages end one by one, a change's together.
        if (slot->Kind != RequestKind.Read)
            slot->Pending = 1;
        slots.Append(ref _failing, index);
    }

    private void Park(int index)
    {
        Detach(index);
        RequestSlot* slot = slots[index];
        slot->State = RequestState.Parked;
        slot->SentNs = options.NowNs;
        slot->Peer = -1;
        slot->Missing = 0;
        assemblies.RemoveAll(ref slot->FirstAssembly);
        slots.Append(ref _parked, index);
    }

    /// <summary>Takes the slot out of whatever list it is in and gives back what it holds at its peer.</summary>
    private void Detach(int index)
    {
        RequestSlot* slot = slots[index];
        switch (slot->State)
        {
            case RequestState.Queued or RequestState.Sent:
                sender.Remove(index);
                break;
            case RequestState.Parked:
                slots.Remove(ref _parked, index);
                break;
            case RequestState.Direct:
                direct.Remove(index);
                break;
            case RequestState.Failing:
                slots.Remove(ref _failing, index);
                break;
            case RequestState.Fencing:
                _fencing--;
                break;
            case RequestState.Spread:
                while (slot->FirstLeg >= 0)
                    EndLeg(slot->FirstLeg);
                break;
        }
        slot->State = RequestState.Free;
    }
}
