using Rum.Core;
using Rum.FastPath.Direct;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Server.Pool;

/// <summary>
/// The extents at a replica: found by a hash of segment and number, and gone through by segment or by shard.
/// </summary>
internal sealed unsafe class ExtentIndex : IDisposable
{
    // So that a list request holds up the data for microseconds, however many extents there are.
    public const int ScannedMax = 4096;

    private readonly int _extentMax;
    private readonly ExtentRecord* _extents; // index 0 is none
    private readonly NativeRegion _extentMemory;
    private readonly NativeRegion _extentBucketMemory;
    private readonly NativeRegion _shardMemory;
    private readonly ushort* _shards; // of the extents, side by side: who looks for a shard's goes through all
    private readonly int* _extentBuckets;
    private readonly uint _extentBucketMask;
    private int _extentFree;
    private ulong _lastSegment;
    private uint _lastExtent;
    private ExtentRecord* _last;

    public ExtentIndex(int extentMax)
    {
        _extentMax = extentMax;
        int buckets = WindowLayout.BucketsFor(_extentMax);
        _extentBucketMask = (uint)buckets - 1;
        _extentMemory = new NativeRegion((_extentMax + 1L) * sizeof(ExtentRecord));
        _extentBucketMemory = new NativeRegion((long)buckets * sizeof(int));
        _shardMemory = new NativeRegion((_extentMax + 1L) * sizeof(ushort));
        _shards = (ushort*)_shardMemory.Start;
        _extents = (ExtentRecord*)_extentMemory.Start;
        _extentBuckets = (int*)_extentBucketMemory.Start;
    }

    /// <summary>No record from this index on was ever used.</summary>
    public int End { get; private set; } = 1;

    public int Count { get; private set; }

    public ExtentRecord* At(int index) => _extents + index;

    public int IndexOf(ExtentRecord* record) => (int)(record - _extents);

    public ExtentRecord* Find(ulong segment, uint extent)
    {
        if (_last != null && _lastSegment == segment && _lastExtent == extent)
            return _last;
        for (
            int i = _extentBuckets[WindowLayout.Hash(segment, extent) & _extentBucketMask];
            i != 0;
            i = _extents[i].Next
        )
        {
            if (_extents[i].Segment != segment || _extents[i].Extent != extent)
                continue;
            _lastSegment = segment;
            _lastExtent = extent;
            return _last = _extents + i;
        }
        return null;
    }

    /// <summary>The extent's record, made where needed; null when there is no room for it.</summary>
    public ExtentRecord* FindOrAdd(ReplicaSegment* segment, uint extent, ushort shard, uint latestCut)
    {
        ExtentRecord* record = Find(segment->Id, extent);
        if (record != null)
            return record;
        int index = _extentFree;
        if (index != 0)
            _extentFree = _extents[index].Next;
        else if (End <= _extentMax)
            index = End++;
        else
            return null;
        int* bucket = _extentBuckets + (WindowLayout.Hash(segment->Id, extent) & _extentBucketMask);
        record = _extents + index;
        *record = new ExtentRecord
        {
            Segment = segment->Id,
            Extent = extent,
            Shard = shard,
            Next = *bucket,
            NextOfSegment = segment->FirstExtent,
            BornCut = latestCut,
        };
        *bucket = index;
        _shards[index] = shard;
        if (segment->FirstExtent != 0)
            _extents[segment->FirstExtent].PreviousOfSegment = index;
        segment->FirstExtent = index;
        Count++;
        return record;
    }

    /// <summary>
    /// The first extent of a shard from a number on and before another, which it is where there is none.
    /// </summary>
    public int NextOfShard(ushort shard, int from, int end)
    {
        for (; from < end; from++)
        {
            int found = new ReadOnlySpan<ushort>(_shards + from, end - from).IndexOf(shard);
            if (found < 0)
                return end;
            from += found;
            if (_extents[from].Segment != 0)
                return from;
        }
        return end;
    }

    /// <summary>Frees the record of an extent whose tables are gone.</summary>
    public void Remove(ReplicaSegment* segment, int index)
    {
        ExtentRecord* record = _extents + index;
        if (record->PreviousOfSegment != 0)
            _extents[record->PreviousOfSegment].NextOfSegment = record->NextOfSegment;
        else
            segment->FirstExtent = record->NextOfSegment;
        if (record->NextOfSegment != 0)
            _extents[record->NextOfSegment].PreviousOfSegment = record->PreviousOfSegment;
        int* link = _extentBuckets + (WindowLayout.Hash(record->Segment, record->Extent) & _extentBucketMask);
        while (*link != index)
            link = &_extents[*link].Next;
        *link = record->Next;
        *record = new ExtentRecord { Next = _extentFree };
        _extentFree = index;
        Count--;
        _last = null;
    }

    public static void RaiseNewest(ReplicaSegment* owner, ExtentRecord* extent, PageVersion version)
    {
        if (extent->Newest < version)
            (extent->NewestToken, extent->NewestSequence) = (version.Token, version.Sequence);
        if (owner->Newest < version)
            (owner->NewestToken, owner->NewestSequence) = (version.Token, version.Sequence);
    }

    public static void RaiseFloor(ExtentRecord* extent, PageVersion floor)
    {
        if (extent->Floor < floor)
            (extent->FloorToken, extent->FloorSequence) = (floor.Token, floor.Sequence);
    }

    public void Dispose()
    {
        _extentMemory.Dispose();
        _extentBucketMemory.Dispose();
        _shardMemory.Dispose();
    }
}
