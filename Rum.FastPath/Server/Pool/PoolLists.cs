using Rum.Core;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Server.Pool;

/// <summary>Lists what a pool holds, in short pieces: for the silo's audit, and for replicas that learn.</summary>
internal sealed unsafe class PoolLists(SegmentIndex segments, ExtentIndex extents, PageTables tables)
{
    private const int ShardsScannedMax = 1 << 18;

    /// <summary>
    /// The ids of the next live segments from <paramref name="cursor"/> on, which it moves; at the end it is
    /// <see cref="FrameCodec.ListEnd"/>. Looks at so many at most that it is short.
    /// </summary>
    public int ListSegments(ref ulong cursor, Span<ulong> ids)
    {
        int count = 0;
        ulong end = Math.Min((ulong)segments.End, Math.Max(cursor, 1) + ExtentIndex.ScannedMax);
        for (cursor = Math.Max(cursor, 1); cursor < end && count < ids.Length; cursor++)
            if (segments.At((int)cursor)->State == SegmentState.Live)
                ids[count++] = segments.At((int)cursor)->Id;
        if (cursor >= (ulong)segments.End)
            cursor = FrameCodec.ListEnd;
        return count;
    }

    /// <summary>
    /// The next extents of live segments that hold pages, as <see cref="ListSegments(ref ulong, Span{ulong})"/>.
    /// </summary>
    public int ListExtents(ref ulong cursor, Span<StoredExtent> found)
    {
        int count = 0;
        ulong end = Math.Min((ulong)extents.End, Math.Max(cursor, 1) + ExtentIndex.ScannedMax);
        for (cursor = Math.Max(cursor, 1); cursor < end && count < found.Length; cursor++)
        {
            ExtentRecord* extent = extents.At((int)cursor);
            if (extent->Stored == 0)
                continue;
            ReplicaSegment* owner = segments.Find(extent->Segment);
            if (owner != null && owner->State == SegmentState.Live)
                found[count++] = new StoredExtent(new SegmentId(extent->Segment), extent->Extent, owner->Newest);
        }
        if (cursor >= (ulong)extents.End)
            cursor = FrameCodec.ListEnd;
        return count;
    }

    /// <summary>
    /// Lists live segments from <paramref name="cursor"/> on, which it moves; at the end it is
    /// <see cref="FrameCodec.ListEnd"/>.
    /// </summary>
    public int ListSegments(ref ulong cursor, Span<CopyEntry> entries)
    {
        int count = 0;
        ulong end = Math.Min((ulong)segments.End, Math.Max(cursor, 1) + ExtentIndex.ScannedMax);
        for (cursor = Math.Max(cursor, 1); cursor < end && count < entries.Length; cursor++)
        {
            ReplicaSegment* record = segments.At((int)cursor);
            if (record->State == SegmentState.Live)
                entries[count++] = Entry(record);
        }
        if (cursor >= (ulong)segments.End)
            cursor = FrameCodec.ListEnd;
        return count;
    }

    /// <summary>
    /// Lists the extents of a shard from <paramref name="cursor"/> on, which it moves; at the end it is
    /// <see cref="FrameCodec.ListEnd"/>.
    /// </summary>
    public int ListExtents(ushort shard, ref ulong cursor, Span<CopyEntry> entries)
    {
        int count = 0;
        int next = (int)Math.Clamp(cursor, 1, (ulong)extents.End),
            end = Math.Min(extents.End, next + ShardsScannedMax);
        for (; (next = extents.NextOfShard(shard, next, end)) < end && count < entries.Length; next++)
        {
            ExtentRecord* extent = extents.At(next);
            ReplicaSegment* owner = segments.Find(extent->Segment);
            if (owner == null || owner->State != SegmentState.Live)
                continue;
            entries[count] = Entry(owner);
            if (extent->Lost)
                entries[count].Sparse |= CopyEntry.Lost;
            entries[count].Sparse |= (uint)Math.Max(1, tables.LeavesOf(extent->Table)) << CopyEntry.EndShift;
            entries[count].Extent = extent->Extent;
            entries[count].FloorToken = extent->FloorToken;
            entries[count++].FloorSequence = extent->FloorSequence;
        }
        cursor = next >= extents.End ? FrameCodec.ListEnd : (ulong)next;
        return count;
    }

    private static CopyEntry Entry(ReplicaSegment* record) =>
        new()
        {
            Segment = record->Id,
            Fence = record->Fence,
            ConfirmedToken = record->ConfirmedToken,
            ConfirmedSequence = record->ConfirmedSequence,
            Sparse = record->Sparse ? 1u : 0,
        };
}
