using Rum.Core;
using Rum.FastPath.Direct;
using Rum.FastPath.Server.Pool;

namespace Rum.FastPath.Server;

/// <content>Segments: their fences, and dropping them, their pages, or a shard.</content>
internal sealed unsafe partial class PagePool
{
    /// <summary>
    /// Records the write token of a segment. Ok: it is the fence now (or was already). Fenced: a later one is, in
    /// <paramref name="fence"/>. Gone: the segment was freed. OutOfMemory: no room for another segment.
    /// </summary>
    public PageStatus Fence(SegmentId segment, ulong token, bool sparse, out ulong fence)
    {
        fence = 0;
        ReplicaSegment* record = _segments.Find(segment.Value);
        if (record == null)
        {
            if (segment.Value == 0 || token == 0)
                return PageStatus.Malformed;
            record = AddLive(segment.Value, sparse);
            if (record == null)
                return PageStatus.OutOfMemory;
        }
        if (record->State == SegmentState.Gone)
            return PageStatus.Gone;
        fence = Math.Max(record->Fence, token);
        if (token < record->Fence)
            return PageStatus.Fenced;
        record->Fence = token;
        return PageStatus.Ok;
    }

    /// <summary>
    /// The holder of the recorded token says that every version up to <paramref name="mark"/> is on all replicas, or
    /// was replaced on all. Ignored from others, and with sequence 0, which says nothing.
    /// </summary>
    public void Confirm(SegmentId segment, PageVersion mark)
    {
        if (mark.Sequence == 0)
            return;
        ReplicaSegment* record = _segments.Find(segment.Value);
        if (record != null && record->State == SegmentState.Live && record->Fence == mark.Token)
            SegmentIndex.Confirm(record, mark);
    }

    /// <summary>
    /// Forgets a segment: no access finds it from now on, and its id is answered Gone. Its slots fall free in
    /// <see cref="DoChores"/>; <see cref="GarbageProduced"/> as of now tells when. Also right for a segment that was
    /// never seen here.
    /// </summary>
    public void DropSegment(SegmentId segment)
    {
        if (segment.Value == 0)
            return;
        ReplicaSegment* record = _segments.Find(segment.Value);
        while (record != null && record->FirstExtent != 0)
            _store.RemoveExtent(record, record->FirstExtent);
        _segments.MarkGone(segment.Value);
        NoteOwner(segment.Value);
    }

    /// <summary>
    /// Drops a range of pages of a segment; they read as zeros. In extents that it covers whole, writes not newer than
    /// anything applied to the segment before are refused from then on; single pages keep their versions. The slots
    /// fall free as in <see cref="DropSegment"/>.
    /// </summary>
    public void DropPages(SegmentId segment, long firstPage, long count)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(firstPage);
        ArgumentOutOfRangeException.ThrowIfNegative(count);
        ReplicaSegment* record = _segments.Find(segment.Value);
        if (record == null || record->State != SegmentState.Live)
            return;
        long end = firstPage + Math.Min(count, long.MaxValue - firstPage);
        for (int i = record->FirstExtent; i != 0; i = _index.At(i)->NextOfSegment)
        {
            ExtentRecord* extent = _index.At(i);
            long start = (long)extent->Extent * Layout.PagesPerExtent;
            long from = Math.Max(firstPage - start, 0),
                to = Math.Min(end - start, Layout.PagesPerExtent);
            // What is cut off and grows again is new.
            if (to - from == Layout.PagesPerExtent)
                _cut.ForgetLoss(extent);
            if (from >= to || extent->Table == 0)
                continue;
            if (to - from == Layout.PagesPerExtent)
            {
                extent->FloorToken = record->NewestToken;
                extent->FloorSequence = record->NewestSequence;
                _store.DiscardTable(record, extent);
                continue;
            }
            int page = (int)from;
            for (PageEntry* entry; (entry = _tables.Next(extent->Table, ref page, (int)to)) != null; page++)
                if (entry->Slot != 0)
                    _store.Store(record, extent, page, entry, entry->Version, 0);
        }
    }

    /// <summary>
    /// Drops everything that is held in a shard of which this silo is no replica any more. The slots fall free as in
    /// <see cref="DropSegment"/>. Segments and their fences stay.
    /// </summary>
    public void DropShard(ShardId shard) => DropShard(shard, keeps: false);

    /// <summary>The same, where the pages may go to <see cref="Kept"/>.</summary>
    internal void DropShard(ShardId shard, bool keeps)
    {
        for (int i = 1; (i = _index.NextOfShard(shard.Value, i, _index.End)) < _index.End; i++)
        {
            ReplicaSegment* owner = _segments.Find(_index.At(i)->Segment);
            if (owner != null)
                _store.RemoveExtent(owner, i, keeps ? Kept : null);
        }
    }

    /// <summary>
    /// Drops those pages of a range of one extent that are not newer than <paramref name="newest"/>: what was stored
    /// after the council was asked stays, as the range may be in use again by now. The pages keep their versions, so
    /// that no late duplicate brings one back. Returns how many there were.
    /// </summary>
    public int DropOlder(SegmentId segment, long firstPage, long count, PageVersion newest)
    {
        ReplicaSegment* record = _segments.Find(segment.Value);
        if (record == null || record->State != SegmentState.Live)
            return 0;
        ExtentRecord* extent = _index.Find(segment.Value, (uint)(firstPage / Layout.PagesPerExtent));
        if (extent == null)
            return 0;
        int dropped = 0,
            page = (int)(firstPage % Layout.PagesPerExtent),
            end = (int)Math.Min(page + count, Layout.PagesPerExtent);
        for (PageEntry* entry; (entry = _tables.Next(extent->Table, ref page, end)) != null; page++)
        {
            if (entry->Slot == 0 || entry->Version > newest)
                continue;
            _store.Store(record, extent, page, entry, entry->Version, 0);
            dropped++;
        }
        return dropped;
    }

    /// <summary>
    /// Forgets an extent with its versions, its floor and its mark as lost, so that it can be loaded.
    /// </summary>
    internal void ForgetExtent(SegmentId segment, uint number)
    {
        ExtentRecord* extent = _index.Find(segment.Value, number);
        if (extent != null)
            _store.RemoveExtent(_segments.Find(segment.Value), _index.IndexOf(extent));
    }

    private ReplicaSegment* AddLive(ulong id, bool sparse)
    {
        NoteOwner(id);
        return _segments.AddLive(id, sparse);
    }

    // From the first tenant on: where all is one owner's nobody pays for it.
    private void NoteOwner(ulong segment)
    {
        if (Window != null && KeyOwner.Of(segment).IsTenant)
            _slots.ClearFromNowOn();
    }
}
