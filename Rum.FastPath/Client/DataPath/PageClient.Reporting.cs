using Rum.Core;

namespace Rum.FastPath.Client;

/// <content>What it reports of itself, and the check of its invariants.</content>
internal sealed unsafe partial class PageClient
{
    /// <inheritdoc/>
    public int Capacity => _slots.Capacity;

    /// <inheritdoc/>
    public int Outstanding => _slots.Used + _slots.PartsUsed + _takeOvers.Count;

    /// <summary>Counters. Any thread.</summary>
    public ref readonly PageClientCounters Counters => ref _counts.Value;

    /// <summary>
    /// How often a view turned out to be out of date; it goes on rising while requests rest for that. Any thread.
    /// </summary>
    public long StaleViewReports => _routes.StaleReports;

    /// <summary>The decree of the view in force, 0 before the first. Any thread.</summary>
    public ulong ViewDecree => _routes.Decree;

    /// <summary>Its queues and tables. The owner's thread.</summary>
    public IReadOnlyList<QueueLength> Queues =>
        [
            new("requests", _slots.Used, Capacity),
            new("take-overs", _takeOvers.Count, TakeOvers.Max),
            new("buffers lent", _landing.Count, _landing.Capacity),
            new("silos reached through others", _relays.Count, _routes.Peers.Length),
        ];

    /// <summary>
    /// Bytes that went over the drivers of one kind ("udp", "shm") since the start, headers included. Any thread.
    /// </summary>
    public (long Sent, long Received) BytesOver(string driver) => _routes.BytesOver(driver);

    /// <inheritdoc/>
    public int SiloOf(in SegmentHandle segment, long page)
    {
        if (_routes.Map is not { } map)
            return 0;
        int member = map.Place(map.ShardOfPage(segment.FirstShard, segment.Flags, page)).Member;
        // Shards without a silo have the last number for themselves.
        return member < 0 ? IPageChannel.SilosMax - 1 : member % (IPageChannel.SilosMax - 1);
    }

    /// <inheritdoc/>
    public Incarnation TakeOverWaitsFor(ulong cookie) => _takeOvers.WaitsFor(cookie);

    long IPageChannel.TakeOverProgressNs(ulong cookie) => _takeOvers.ProgressNs(cookie);

    /// <summary>
    /// Checks that every slot is in the list that its state names, and in no other, and that what peers count is what
    /// they have. For tests and the simulator. Slow: it looks at every slot.
    /// </summary>
    public void CheckInvariants()
    {
        var seen = new bool[_slots.Count];
        _slots.CheckLists(seen);
        CheckPeers(seen);
        _fencing.CheckInvariants(seen);
        _relays.CheckInvariants();
        int used = 0;
        for (int i = 0; i < _slots.Count; i++)
        {
            RequestSlot* slot = _slots[i];
            Invariant.Check(slot->State == RequestState.Spread ? slot->FirstLeg >= 0 : seen[i]);
            if (i < Capacity && slot->State != RequestState.Free)
                used++;
        }
        Invariant.Check(used == _slots.Used);
    }

    private void CheckPeers(bool[] seen)
    {
        int inWindows = 0;
        foreach (ClientPeer peer in _routes.Peers)
        {
            foreach (SlotList queue in (ReadOnlySpan<SlotList>)[peer.Demands, peer.Reads, peer.Changes])
                _slots.CheckList(queue, RequestState.Queued, seen);
            _slots.CheckList(peer.Sent, RequestState.Sent, seen);
            int cost = 0;
            for (int i = peer.Sent.First; i >= 0; i = _slots[i]->Next)
                (cost, inWindows) = (cost + _slots[i]->Cost, inWindows + _slots[i]->InWindow);
            Invariant.Check(cost == peer.InFlight);
        }
        Invariant.Check(inWindows == _routes.Ports.Sum(static port => port.Incoming.InFlight + port.Outgoing.InFlight));
    }
}
