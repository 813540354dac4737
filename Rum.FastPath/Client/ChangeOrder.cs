using Rum.Core;

namespace Rum.FastPath.Client;

/// <summary>
/// This writer's changes in their order, and up to which of them all are acknowledged: the mark that silos are told
/// with every frame. Above it a successor has to look whether the replicas agree.
/// </summary>
internal sealed unsafe class ChangeOrder(RequestTable slots)
{
    // Tokens with a change that was given up and may be at some replicas only: from there on nothing of them is
    // confirmed.
    private readonly (ulong Token, ulong Sequence)[] _unsure = new (ulong, ulong)[64];
    private int _unsureCount;
    private ulong _unsureFrom = ulong.MaxValue;
    private ulong _lastSequence;
    private int _clones;
    private int _oldest = -1,
        _newest = -1;

    /// <summary>Gives a change its sequence.</summary>
    public void Add(int index)
    {
        RequestSlot* slot = slots[index];
        slot->Sequence = ++_lastSequence;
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
            slots[slot->PreviousWrite]->NextWrite = slot->NextWrite;
        else
            _oldest = slot->NextWrite;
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
    public ulong ConfirmedBy(RequestSlot* slot) =>
        slot->Unlevel ? 0 : Sure(slot->Token, _oldest < 0 ? _lastSequence : slots[_oldest]->Sequence - 1);

    /// <summary>The mark of one segment, whatever is outstanding of others.</summary>
    public ulong ConfirmedOf(in SegmentHandle segment)
    {
        for (int i = _oldest; i >= 0; i = slots[i]->NextWrite)
            if (slots[i]->Segment == segment.Segment.Value)
                return Sure(segment.Token, slots[i]->Sequence - 1);
        return Sure(segment.Token, _lastSequence);
    }

    /// <summary>A change is given up: whoever has it, it may be that others don't.</summary>
    public void BecomesUnsure(RequestSlot* change)
    {
        for (int i = 0; i < _unsureCount; i++)
        {
            if (_unsure[i].Token != change->Token)
                continue;
            _unsure[i].Sequence = Math.Min(_unsure[i].Sequence, change->Sequence);
            return;
        }
        if (_unsureCount < _unsure.Length)
            _unsure[_unsureCount++] = (change->Token, change->Sequence);
        else
            _unsureFrom = Math.Min(_unsureFrom, change->Sequence);
    }

    private ulong Sure(ulong token, ulong mark)
    {
        mark = Math.Min(mark, _unsureFrom - 1);
        for (int i = 0; i < _unsureCount; i++)
            if (_unsure[i].Token == token)
                mark = Math.Min(mark, _unsure[i].Sequence - 1);
        return mark;
    }
}
