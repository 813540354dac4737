using Rum.Core;

namespace Rum.FastPath.Client;

/// <summary>
/// This writer's changes in their order, and up to which of them all are acknowledged: the mark that silos are told
/// with every frame. Above it a successor has to look whether the replicas agree.
/// </summary>
internal sealed unsafe class ChangeOrder(RequestTable slots, WriteSequence sequence)
{
    // Reading the other clients' bounds costs a cache miss each, and an older mark is still true.
    private const int MarksPerRefresh = 16;

    private ulong _others;
    private int _marks;
    private int _clones;
    private int _oldest = -1,
        _newest = -1;

    /// <summary>This client's number among those that share the sequence.</summary>
    public int Client { get; } = sequence.Join();

    /// <summary>Gives a change its sequence.</summary>
    public void Add(int index)
    {
        RequestSlot* slot = slots[index];
        slot->Sequence = sequence.Next(Client);
        if (slot->Source != 0)
            _clones++;
        slot->PreviousWrite = _newest;
        slot->NextWrite = -1;
        if (_newest >= 0)
            slots[_newest]->NextWrite = index;
        else
            _oldest = index;
        _newest = index;
    }

    /// <summary>A change ended, one way or the other.</summary>
    public void Remove(int index)
    {
        RequestSlot* slot = slots[index];
        if (slot->Source != 0)
            _clones--;
        if (slot->PreviousWrite >= 0)
        {
            slots[slot->PreviousWrite]->NextWrite = slot->NextWrite;
        }
        else
        {
            _oldest = slot->NextWrite;
            sequence.SetOldest(Client, _oldest < 0 ? 0 : slots[_oldest]->Sequence);
        }
        if (slot->NextWrite >= 0)
            slots[slot->NextWrite]->PreviousWrite = slot->PreviousWrite;
        else
            _newest = slot->PreviousWrite;
    }

    /// <summary>
    /// Whether a request must wait for an earlier change. A clone and the changes of its source's extent run in their
    /// order, so that every replica shares the same pages.
    /// </summary>
    public bool MustWait(RequestSlot* slot)
    {
        if (_clones == 0 || slot->Kind is not (RequestKind.Write or RequestKind.Trim))
            return false;
        for (int i = slot->PreviousWrite; i >= 0; i = slots[i]->PreviousWrite)
        {
            RequestSlot* earlier = slots[i];
            if (
                (earlier->Source == slot->Segment || earlier->Segment == slot->Source)
                && Layout.ExtentOfPage((long)earlier->Page) == Layout.ExtentOfPage((long)slot->Page)
            )
                return true;
        }
        return false;
    }

    /// <summary>
    /// The mark for a request's frame. The sequences run over all segments, so the oldest outstanding one bounds each
    /// token's.
    /// </summary>
    public ulong ConfirmedBy(RequestSlot* slot)
    {
        if (!sequence.IsShared || _marks++ % MarksPerRefresh == 0)
            _others = sequence.AcknowledgedByOthers(Client);
        return slot->Unlevel ? 0 : Below(_oldest, slot->Token);
    }

    /// <summary>The mark of one segment, whatever this client has outstanding of others.</summary>
    public ulong ConfirmedOf(in SegmentHandle segment)
    {
        _others = sequence.AcknowledgedByOthers(Client);
        int oldest = _oldest;
        while (oldest >= 0 && slots[oldest]->Segment != segment.Segment.Value)
            oldest = slots[oldest]->NextWrite;
        return Below(oldest, segment.Token);
    }

    /// <summary>A change is given up: whoever has it, it may be that others don't.</summary>
    public void BecomesUnsure(RequestSlot* change) => sequence.Abandon(change->Token, change->Sequence);

    private ulong Below(int change, ulong token) =>
        sequence.BelowAbandoned(token, change < 0 ? _others : Math.Min(_others, slots[change]->Sequence - 1));
}
