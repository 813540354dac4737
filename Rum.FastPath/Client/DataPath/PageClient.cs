using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Client;

// The path of a read, in this folder:
//   PageClient.cs         takes a slot, and routes the request to a silo
//   RequestSender.cs      queues it, and builds its frame
//   CongestionWindow.cs   decides when it may go
//   ReplyReceiver.cs      matches the reply, and completes the page
// What they keep is in State. Everything else is called only when something is lost, refused or has changed.

/// <summary>
/// Pages of remote segments over lossy drivers: routes by the view, resends what is missing, and rides out view
/// changes, unresponsive silos and duplicate replies. It never gives up by itself: the caller decides how long to wait
/// (<see cref="Cancel"/>). Owned by one thread, except where a member says otherwise. Allocates only when routes
/// change.
/// </summary>
internal sealed unsafe partial class PageClient : IPageChannel, IDisposable
{
    /// <summary>The most pages that one read may ask for.</summary>
    public const int ReadPagesMax = FrameCodec.ReadPagesMax;

    /// <inheritdoc/>
    public bool NeedsTimers => true;

    /// <inheritdoc/>
    public int LandingBuffers => _landing.Wanted;

    bool IPageChannel.HasNewRoutes => _offers.Any;

    int IPageChannel.PathPages
    {
        get
        {
            int pages = 0;
            foreach (ClientPort port in _routes.Ports)
                pages += port.Incoming.PathPages;
            return pages;
        }
    }

    /// <inheritdoc/>
    public void Lend(byte* buffer) => _landing.Add(buffer);

    /// <inheritdoc/>
    public PageStatus ReadNow(in SegmentHandle segment, long page, int skip, int bytes, byte* into) =>
        _offers.Any ? PageStatus.NotReady : _direct.ReadNow(segment, page, skip, bytes, into);

    /// <inheritdoc/>
    public bool TryRead(in SegmentHandle segment, long page, int count, ulong cookie) =>
        TryRead(segment, page, count, cookie, null, onDemand: false);

    /// <inheritdoc/>
    public bool TryRead(in SegmentHandle segment, long page, int count, ulong cookie, byte* into) =>
        TryRead(segment, page, count, cookie, into, onDemand: false);

    /// <inheritdoc/>
    public bool TryReadOnDemand(in SegmentHandle segment, long page, int count, ulong cookie, byte* into) =>
        TryRead(segment, page, count, cookie, into, onDemand: true);

    private bool TryRead(in SegmentHandle segment, long page, int count, ulong cookie, byte* into, bool onDemand)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)(count - 1), (uint)(ReadPagesMax - 1), nameof(count));
        int index = _slots.Take(segment, RequestKind.Read, page, count, cookie);
        if (index < 0)
            return false;
        RequestSlot* slot = _slots[index];
        slot->Pending = slot->AllPages;
        slot->Cost = count;
        slot->Into = into;
        slot->OnDemand = onDemand;
        Route(index);
        return true;
    }

    /// <summary>
    /// Finds the silo for a request that is in no list, and sends it there. Recovery starts over from here.
    /// </summary>
    internal void Route(int index)
    {
        RequestSlot* slot = _slots[index];
        // What was acknowledged elsewhere, or in another epoch, doesn't count.
        if (slot->Kind == RequestKind.Write)
            slot->Pending = slot->AllPages;
        if (slot->Parent >= 0)
        {
            RouteLeg(index);
            return;
        }
        if (_routes.Map is not { } map || (slot->IsChange && _changes.MustWait(slot)))
        {
            _states.Park(index);
            return;
        }
        ShardId shard = map.ShardOfPage(new ShardId(slot->FirstShard), slot->Flags, (long)slot->Page);
        ref readonly ShardPlace place = ref map.Place(shard);
        slot->Shard = shard.Value;
        slot->Epoch = place.Epoch;
        if (place.State == ShardState.Lost)
        {
            _states.Fail(index, PageStatus.Lost);
            return;
        }
        if (place.Count > 1 && slot->IsChange)
        {
            Replicate(index, place);
            return;
        }
        bool named = slot->From != 0 && _routes.IsInSync(place, slot->From);
        slot->Others = place.InSync > 1 && !named;
        int peer =
            slot->Others ? _failover.ChooseReplica(slot, place)
            : named ? _routes.PeerWith(slot->From)
            : _routes.PeerOf(place.Member, place.Incarnation);
        Dispatch(index, peer);
    }

    private void Dispatch(int index, int peerIndex)
    {
        if (peerIndex < 0)
        {
            _states.AwaitView(index);
            return;
        }
        RequestSlot* slot = _slots[index];
        ClientPeer peer = _routes.Peers[slot->Peer = peerIndex];
        if (slot->Token != 0 && !_fences.IsRecorded(slot->Segment, peer.Incarnation.Value, slot->Token))
            _fencing.Await(index);
        else if (peer.Port.Direct is null || !_direct.TryAdd(index))
            _sender.Enqueue(index);
    }

    /// <inheritdoc/>
    public void Submit()
    {
        foreach (ClientPort port in _routes.Ports)
            port.Link.Flush();
    }

    /// <inheritdoc/>
    public long NextDeadlineNs
    {
        get
        {
            if (_slots.Failing.First >= 0 || _slots.Direct.First >= 0)
                return 0;
            long next = _slots.Parked.First >= 0 ? _rerouter.NextRetryNs : long.MaxValue;
            if (_takeOvers.Count > 0)
                next = Math.Min(next, _takeOvers.NextDueNs);
            foreach (ClientPort port in _routes.Ports)
                next = Math.Min(next, port.DueNs);
            foreach (ClientPeer peer in _routes.Peers)
            {
                if (peer.Sent.First < 0)
                    continue;
                next = Math.Min(next, peer.OverdueNs(_slots[peer.Sent.First]));
                if (_routes.AnyReplicated)
                    next = Math.Min(next, _failover.NextMoveNs(peer));
            }
            return next;
        }
    }

    /// <inheritdoc/>
    public int WaitDescriptors(Span<int> descriptors)
    {
        int count = 0;
        foreach (ClientPort port in _routes.Ports)
        {
            if (port.Driver.WaitDescriptor < 0)
                return -1;
            descriptors[count++] = port.Driver.WaitDescriptor;
        }
        return count;
    }

    /// <inheritdoc/>
    public bool PrepareWait()
    {
        bool idle = _slots.Failing.First < 0 && _slots.Direct.First < 0 && !_takeOvers.HasEnded && !_offers.Any;
        foreach (ClientPort port in _routes.Ports)
            idle &= port.Link.Count == 0 && port.Driver.PrepareWait();
        return idle;
    }

    /// <inheritdoc/>
    public void FinishWait()
    {
        foreach (ClientPort port in _routes.Ports)
            port.Driver.FinishWait();
    }

    /// <inheritdoc/>
    public int Poll(long nowNs, Span<PageCompletion> completions)
    {
        if (_offers.Any)
            FollowRoutes();
        _assemblies.TakeBack();
        int count = _slots.Failing.First >= 0 ? _rerouter.ReportFailures(completions) : 0;
        foreach (ClientPort port in _routes.Ports)
        {
            port.Driver.Release();
            count += _receiver.Receive(port, nowNs, completions[count..]);
            if (!port.Hung && port.Driver.Disconnected)
                _routes.LookAfter(port);
        }
        if (_slots.Direct.First >= 0)
            count += _direct.Read(completions[count..]);
        foreach (ClientPeer peer in _routes.Peers)
        {
            if (_routes.AnyReplicated && (peer.Sent.First >= 0 || peer.HasQueued))
                _failover.MoveReads(peer, nowNs);
            if (peer.Sent.First >= 0 && nowNs >= peer.OverdueNs(_slots[peer.Sent.First]))
                _retransmitter.ResendDue(peer, nowNs);
        }
        _sender.SendQueued();
        if (_slots.Parked.First >= 0)
            _rerouter.RetryParked(nowNs);
        if (_takeOvers.Count > 0)
            count += _takeOvers.Advance(nowNs, completions[count..]);
        Submit();
        return count;
    }

    /// <summary>
    /// Gives up the requests with this cookie: they end as TimedOut at the next <see cref="Poll"/>. A write given up
    /// may still be applied, or not. Returns how many there were.
    /// </summary>
    public int Cancel(ulong cookie) => (_takeOvers.Cancel(cookie) ? 1 : 0) + _states.Cancel(cookie);
}
