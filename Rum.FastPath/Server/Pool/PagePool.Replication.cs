using Rum.Core;
using Rum.FastPath.Direct;
using Rum.FastPath.Frames;
using Rum.FastPath.Server.Pool;

namespace Rum.FastPath.Server;

/// <content>What leaves the pool as a whole or enters it so: lists, cuts, clones, and what a learner adopts.</content>
internal sealed unsafe partial class PagePool
{
    /// <summary>The end of a list.</summary>
    public const ulong ListEnd = FrameCodec.ListEnd;

    /// <inheritdoc cref="PoolCut.Name"/>
    public ulong Cut => _cut.Name;

    /// <inheritdoc cref="PoolCut.Failed"/>
    public bool CutFailed => _cut.Failed;

    /// <inheritdoc cref="PoolCut.Mark"/>
    public void MarkCut(ulong name) => _cut.Mark(name);

    /// <inheritdoc cref="PoolCut.End"/>
    public void EndCut() => _cut.End();

    /// <inheritdoc cref="PoolCut.Restrict"/>
    public bool RestrictCut(ref int cursor, Func<SegmentId, ShardId, bool> wanted) => _cut.Restrict(ref cursor, wanted);

    /// <summary>The same for all extents at once, which holds up the owner's thread for as long.</summary>
    public void RestrictCut(Func<SegmentId, ShardId, bool> wanted)
    {
        int cursor = 0;
        while (_cut.Restrict(ref cursor, wanted)) { }
    }

    /// <inheritdoc cref="PoolCut.SkipUnchanged"/>
    internal bool SkipUnchanged(ref int cursor, Func<ulong, uint, uint, bool> tryReuse) =>
        _cut.SkipUnchanged(ref cursor, tryReuse);

    /// <inheritdoc cref="PoolCut.Number"/>
    internal uint CutNumber => _cut.Number;

    /// <inheritdoc cref="PoolCut.CountUnchanged"/>
    internal int CountUnchanged(ref int cursor, uint since) => _cut.CountUnchanged(ref cursor, since);

    /// <inheritdoc cref="PoolCut.Next"/>
    public bool NextOfCut(ref int cursor, CutExtent into) => _cut.Next(ref cursor, into);

    /// <inheritdoc cref="PoolCut.SavedExtent"/>
    public void SavedExtent(CutExtent saved) => _cut.SavedExtent(saved);

    /// <summary>The ids of the live segments, at most as many as fit; returns how many.</summary>
    public int ListSegments(Span<ulong> ids)
    {
        int count = 0;
        for (ulong cursor = 0; cursor != FrameCodec.ListEnd && count < ids.Length; )
            count += ListSegments(ref cursor, ids[count..]);
        return count;
    }

    /// <inheritdoc cref="PoolLists.ListSegments(ref ulong, Span{ulong})"/>
    public int ListSegments(ref ulong cursor, Span<ulong> ids) => _lists.ListSegments(ref cursor, ids);

    /// <inheritdoc cref="PoolLists.ListSegments(ref ulong, Span{CopyEntry})"/>
    internal int ListSegments(ref ulong cursor, Span<CopyEntry> entries) => _lists.ListSegments(ref cursor, entries);

    /// <summary>The extents of live segments that hold pages, at most as many as fit; returns how many.</summary>
    public int ListExtents(Span<StoredExtent> extents)
    {
        int count = 0;
        for (ulong cursor = 0; cursor != FrameCodec.ListEnd && count < extents.Length; )
            count += ListExtents(ref cursor, extents[count..]);
        return count;
    }

    /// <inheritdoc cref="PoolLists.ListExtents(ref ulong, Span{StoredExtent})"/>
    public int ListExtents(ref ulong cursor, Span<StoredExtent> extents) => _lists.ListExtents(ref cursor, extents);

    /// <inheritdoc cref="PoolLists.ListExtents(ushort, ref ulong, Span{CopyEntry})"/>
    internal int ListExtents(ushort shard, ref ulong cursor, Span<CopyEntry> entries) =>
        _lists.ListExtents(shard, ref cursor, entries);

    /// <inheritdoc cref="PoolLists.MeasureShards"/>
    internal ulong MeasureShards(ulong cursor, Span<long> bytes) => _lists.MeasureShards(cursor, bytes);

    /// <inheritdoc cref="PoolLists.MeasureSparse"/>
    internal int MeasureSparse(ref ulong cursor, Span<(SegmentId Segment, long Bytes)> found) =>
        _lists.MeasureSparse(ref cursor, found);

    /// <inheritdoc cref="UnlevelLists.IsUnlevel"/>
    internal bool IsUnlevel(ulong segment) => _unlevel.IsUnlevel(segment);

    internal PageStatus ListUnlevel(
        ulong segment,
        ulong token,
        uint first,
        uint end,
        ref ulong cursor,
        Span<UnlevelPages> entries,
        out int count
    ) => _unlevel.List(segment, token, first, end, ref cursor, entries, out count);

    /// <summary>
    /// Gives a new segment the pages that <paramref name="source"/> has in a range of one extent, at
    /// <paramref name="version"/> and without copying them. Repeating it changes nothing, or completes it after
    /// OutOfMemory. Superseded: the source was written after this version, so the request is a delayed duplicate.
    /// </summary>
    internal PageStatus Clone(
        SegmentId clone,
        SegmentId source,
        long page,
        int count,
        PageVersion version,
        ushort shard
    )
    {
        ReplicaSegment* owner = _segments.Find(clone.Value);
        PageVersion fence = default;
        PageStatus status = SegmentIndex.CheckFence(owner, version.Token, ref fence);
        if (status != PageStatus.Ok)
            return status;
        ReplicaSegment* origin = _segments.Find(source.Value);
        if (origin != null && origin->State == SegmentState.Gone)
            return PageStatus.Gone;
        ExtentRecord* from = _index.Find(source.Value, (uint)(page / Layout.PagesPerExtent));
        if (from == null)
            return PageStatus.Ok;
        if (origin == owner || from->Shard != shard)
            return PageStatus.Malformed;
        if (from->Lost)
            return PageStatus.Lost;
        if (from->Newest >= version)
            return PageStatus.Superseded;
        int number = (int)(page % Layout.PagesPerExtent),
            end = number + count;
        long start = page - number;
        for (PageEntry* entry; (entry = _tables.Next(from->Table, ref number, end)) != null; number++)
        {
            if (entry->Slot == 0)
                continue;
            status = _store.AdmitNewer(
                owner,
                (ulong)(start + number),
                version,
                shard,
                true,
                out AdmittedWrite admitted,
                out _
            );
            if (status != PageStatus.Ok)
                return status;
            if (admitted.Entry == null)
                continue;
            _store.Share(admitted.Extent, number, entry->Slot);
            _store.Commit(admitted, version, entry->Slot);
        }
        return PageStatus.Ok;
    }

    /// <summary>
    /// Takes over what a lead knows of a segment. Gone: it was freed here, or is none; OutOfMemory: there is no room
    /// for it now.
    /// </summary>
    internal PageStatus Adopt(in CopyEntry entry)
    {
        ReplicaSegment* record = _segments.Find(entry.Segment);
        if (record == null)
        {
            if (entry.Segment == 0)
                return PageStatus.Gone;
            record = AddLive(entry.Segment, sparse: (entry.Sparse & 1) != 0);
            if (record == null)
                return PageStatus.OutOfMemory;
        }
        if (record->State != SegmentState.Live)
            return PageStatus.Gone;
        if (!_forgetsTokens)
            record->Fence = Math.Max(record->Fence, entry.Fence);
        SegmentIndex.Confirm(record, entry.Confirmed);
        return PageStatus.Ok;
    }

    /// <summary>
    /// Takes over an extent's floor: what is here and not above it was dropped. False: there is no room for the extent.
    /// </summary>
    internal bool AdoptFloor(in CopyEntry entry, ushort shard)
    {
        ReplicaSegment* owner = _segments.Find(entry.Segment);
        if (owner == null || owner->State != SegmentState.Live)
            return false;
        ExtentRecord* extent = _index.FindOrAdd(owner, entry.Extent, shard, _cut.Number);
        if (extent == null)
            return false;
        if ((entry.Sparse & CopyEntry.Lost) != 0)
        {
            extent->Lost = true;
            _store.DiscardTable(owner, extent);
        }
        if (extent->Floor >= entry.Floor)
            return true;
        PageIndex.RaiseFloor(extent, entry.Floor);
        int page = 0;
        for (PageEntry* there; (there = _tables.Next(extent->Table, ref page)) != null; page++)
            if (there->Slot != 0 && there->Version <= entry.Floor)
                _store.Store(owner, extent, page, there, there->Version, 0);
        PageIndex.RaiseNewest(owner, extent, entry.Floor);
        return true;
    }

    /// <summary>
    /// The rule for a page that another replica sends: newer than what is here, whatever the token. Else as
    /// <see cref="PageStore.Admit"/>.
    /// </summary>
    internal PageStatus AdmitCopy(
        ulong segment,
        ulong page,
        PageVersion version,
        ushort shard,
        bool needsSlot,
        out AdmittedWrite admitted
    )
    {
        admitted = default;
        ReplicaSegment* owner = _segments.Find(segment);
        if (owner == null)
            return PageStatus.NotFenced;
        if (owner->State == SegmentState.Gone)
            return PageStatus.Gone;
        return _store.AdmitNewer(owner, page, version, shard, needsSlot, out admitted, out _);
    }

    /// <summary>Has every engine free its <see cref="Kept"/> pages. False: there are none. Any thread.</summary>
    internal bool ForgetKept()
    {
        bool any = false;
        foreach (PagePool pool in _pools)
        {
            if (!pool.Kept.Any)
                continue;
            any = true;
            pool.Kept.Forget();
            pool.Wake?.Invoke();
        }
        return any;
    }

    // Kept pages give way before a snapshot does. False: this engine has freed nothing.
    private bool Reclaim() => Kept.ReleaseOne() || (!(_askedOthers = ForgetKept()) && GiveUpCut());
}
