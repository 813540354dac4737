using Rum.Core;
using Rum.Core.Council;

namespace Rum.FastPath.Client;

/// <content>
/// Changes: writes, trims and clones. Each gets a version and then takes the path of a read. With several replicas it
/// goes to all of them in parallel, as one request (a leg) each, and completes when all have acknowledged it in one
/// epoch.
/// </content>
internal sealed unsafe partial class PageClient
{
    // So that a silo has some to work on while others are on their way, within the credits that it gives.
    private const int WritePagesMax = 32;

    /// <inheritdoc/>
    public bool TakesOver => true;

    /// <inheritdoc/>
    public bool Clones => true;

    /// <inheritdoc/>
    public bool TryTakeOver(in SegmentHandle segment, long pages, ulong cookie) =>
        _takeOvers.TryBegin(segment, pages, cookie);

    /// <inheritdoc/>
    public int PagesPerWrite(in SegmentHandle segment, long page)
    {
        if (_routes.Map is not { } map)
            return 1;
        ref readonly ShardPlace place = ref map.Place(map.ShardOfPage(segment.FirstShard, segment.Flags, page));
        int most = WritePagesMax;
        for (int i = 0; i < place.Count; i++)
        {
            int peer = _routes.PeerOf(map.Replica(place, i));
            if (peer < 0 || !_routes.Peers[peer].TakesMany)
                return 1;
            most = Math.Min(most, _routes.Peers[peer].WritePages);
            most = Math.Min(most, _routes.Peers[peer].Port.Outgoing.WritePagesMax);
        }
        return most;
    }

    /// <inheritdoc/>
    public bool TryWrite(in SegmentHandle segment, long page, byte* image, ulong cookie) =>
        TryWrite(segment, page, 1, image, cookie);

    /// <inheritdoc/>
    public bool TryWrite(in SegmentHandle segment, long page, int count, byte* images, ulong cookie)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)(count - 1), (uint)(WritePagesMax - 1), nameof(count));
        int index = _slots.Take(segment, RequestKind.Write, page, count, cookie);
        if (index < 0)
            return false;
        _slots[index]->Image = images;
        _slots[index]->Cost = count;
        BeginChange(index);
        return true;
    }

    /// <inheritdoc/>
    public bool TryTrim(in SegmentHandle segment, long page, int count, ulong cookie) =>
        TryTrim(segment, page, count, cookie, loses: false);

    /// <inheritdoc/>
    public bool TryClone(in SegmentHandle segment, SegmentId source, long page, int count, ulong cookie)
    {
        ArgumentOutOfRangeException.ThrowIfZero(source.Value, nameof(source));
        return TryTrim(segment, page, count, cookie, loses: false, source);
    }

    /// <summary>
    /// Says that what was in an extent is lost: accesses to it fail as Lost from then on. For restores.
    /// </summary>
    public bool TryLose(in SegmentHandle segment, long extent, ulong cookie) =>
        TryTrim(segment, extent * Layout.PagesPerExtent, Layout.PagesPerExtent, cookie, loses: true);

    private bool TryTrim(
        in SegmentHandle segment,
        long page,
        int count,
        ulong cookie,
        bool loses,
        SegmentId source = default
    )
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(
            (uint)(count - 1),
            (uint)(Layout.PagesPerExtent - 1),
            nameof(count)
        );
        int index = _slots.Take(segment, RequestKind.Trim, page, count, cookie);
        if (index < 0)
            return false;
        _slots[index]->Loses = loses;
        _slots[index]->Source = source.Value;
        BeginChange(index);
        return true;
    }

    /// <summary>Gives a change its version, and routes it.</summary>
    internal void BeginChange(int index)
    {
        Invariant.Check(_slots[index]->Token != 0);
        _changes.Add(index);
        Route(index);
    }

    private void Replicate(int index, in ShardPlace place)
    {
        for (int i = 0; i < place.Count; i++)
        {
            if (_routes.PeerOf(_routes.Map!.Replica(place, i)) >= 0)
                continue;
            _states.AwaitView(index);
            return;
        }
        RequestSlot* slot = _slots[index];
        slot->State = RequestState.Spread;
        for (int i = 0; i < place.Count; i++)
            _slots.AddLeg(index, i);
        // No leg can complete meanwhile: replies come only in Poll.
        for (int leg = slot->FirstLeg; leg >= 0; leg = _slots[leg]->NextLeg)
            RouteLeg(leg);
    }

    private void RouteLeg(int index)
    {
        RequestSlot* slot = _slots[index];
        ref readonly ShardPlace place = ref _routes.Map!.Place(new ShardId(slot->Shard));
        // A view that changes the epoch ends all legs, so this is still the same list of replicas.
        Invariant.Check(place.Epoch == slot->Epoch && slot->Replica < place.Count);
        Dispatch(index, _routes.PeerOf(_routes.Map.Replica(place, slot->Replica)));
    }

    /// <inheritdoc/>
    public void Settle(in SegmentHandle segment)
    {
        ulong confirmed = _changes.ConfirmedOf(segment);
        foreach (ClientPeer peer in _routes.Peers)
            if (_fences.IsRecorded(segment.Segment.Value, peer.Incarnation.Value, segment.Token))
                _sender.SendConfirmed(peer, segment, confirmed);
        Submit();
    }
}
