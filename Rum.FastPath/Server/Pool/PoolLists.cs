using Rum.Core;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Server.Pool;

/// <summary>Lists what a pool holds, in short pieces: for the silo's audit, and for replicas that learn.</summary>
internal sealed unsafe class PoolLists(SegmentIndex segments, PageIndex extents, PageTables tables)
{
    private const int ShardsScannedMax = 1 << 18;

    /// <summary>
    /// The ids of the next live segments from <paramref name="cursor"/> on, which it moves; at the end it is
    /// <see cref="FrameCodec.ListEnd"/>. Looks at so many at most that it is short.
    /// </summary>
    public int ListSegments(ref ulong cursor, Span<ulong> ids)
    {
        int count = 0;
        for (var scan = new Scan(ref cursor, segments.End); scan.Next(count < ids.Length, out int at); )
        {
            if (segments.At(at)->State == SegmentState.Live)
                ids[count++] = segments.At(at)->Id;
        }
        return count;
    }

    /// <summary>
    /// The next extents of live segments that hold pages, as <see cref="ListSegments(ref ulong, Span{ulong})"/>.
    /// </summary>
    public int ListExtents(ref ulong cursor, Span<StoredExtent> found)
    {
        int count = 0;
        for (var scan = new Scan(ref cursor, extents.End); scan.Next(count < found.Length, out int at); )
        {
            ExtentRecord* extent = extents.At(at);
            if (extent->Stored == 0)
                continue;
            ReplicaSegment* owner = segments.Find(extent->Segment);
            if (owner != null && owner->State == SegmentState.Live)
                found[count++] = new StoredExtent(new SegmentId(extent->Segment), extent->Extent, owner->Newest);
        }
        return count;
    }

    /// <summary>
    /// Lists live segments from <paramref name="cursor"/> on, which it moves; at the end it is
    /// <see cref="FrameCodec.ListEnd"/>.
    /// </summary>
    public int ListSegments(ref ulong cursor, Span<CopyEntry> entries)
    {
        int count = 0;
        for (var scan = new Scan(ref cursor, segments.End); scan.Next(count < entries.Length, out int at); )
        {
            ReplicaSegment* record = segments.At(at);
            if (record->State == SegmentState.Live)
                entries[count++] = Entry(record);
        }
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

    /// <summary>
    /// Adds the sparse bytes of the next extents to their shards' sums. Returns the next cursor.
    /// </summary>
    public ulong MeasureShards(ulong cursor, Span<long> bytes)
    {
        for (var scan = new Scan(ref cursor, extents.End); scan.Next(hasRoom: true, out int at); )
        {
            ExtentRecord* extent = extents.At(at);
            ReplicaSegment* owner = extent->Stored == 0 ? null : segments.Find(extent->Segment);
            if (owner != null && owner->Sparse && extent->Shard < bytes.Length)
                bytes[extent->Shard] += (long)extent->Stored << Layout.PageShift;
        }
        return cursor;
    }

    /// <summary>The next extents of sparse segments, with the bytes that they store.</summary>
    public int MeasureSparse(ref ulong cursor, Span<(SegmentId Segment, long Bytes)> found)
    {
        int count = 0;
        for (var scan = new Scan(ref cursor, extents.End); scan.Next(count < found.Length, out int at); )
        {
            ExtentRecord* extent = extents.At(at);
            ReplicaSegment* owner = extent->Stored == 0 ? null : segments.Find(extent->Segment);
            if (owner != null && owner->Sparse)
                found[count++] = (new SegmentId(extent->Segment), (long)extent->Stored << Layout.PageShift);
        }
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

    /// <summary>
    /// Moves a cursor over the records of an index, which begin at 1 and lie below <paramref name="end"/>: over no more
    /// than keeps a call short, and behind the last one to <see cref="FrameCodec.ListEnd"/>.
    /// </summary>
    private ref struct Scan(ref ulong cursor, int end)
    {
        private readonly ref ulong _cursor = ref cursor;
        private int _left = PageIndex.ScannedMax;

        public bool Next(bool hasRoom, out int record)
        {
            _cursor = Math.Max(_cursor, 1);
            record = (int)_cursor;
            if (_cursor >= (ulong)end)
                _cursor = FrameCodec.ListEnd;
            if (_cursor == FrameCodec.ListEnd || !hasRoom || _left-- == 0)
                return false;
            _cursor++;
            return true;
        }
    }
}
