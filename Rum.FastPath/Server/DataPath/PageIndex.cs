using Rum.Core;
using Rum.FastPath.Direct;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Server.Pool;

/// <summary>
/// Finds a page: a hash of segment and extent number leads to the extent's record, its table to the page's entry, and
/// the entry to the slot. Results are valid until the pool changes. <see cref="PageTables"/> allocates the tables.
/// </summary>
internal sealed unsafe class PageIndex : IDisposable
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
    private readonly SegmentIndex _segments;
    private readonly byte* _tables;
    private readonly byte* _slots;
    private int _extentFree;
    private ulong _lastSegment;
    private uint _lastExtent;
    private ExtentRecord* _last;

    public PageIndex(int extentMax, SegmentIndex segments, byte* tables, byte* firstSlot)
    {
        _segments = segments;
        _tables = tables;
        _slots = firstSlot;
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

    /// <summary>The table of the extent that has this page; 0 if nothing was ever written there.</summary>
    public PageStatus Locate(ulong segment, ulong page, out uint table)
    {
        ExtentRecord* extent = Find(segment, (uint)(page / Layout.PagesPerExtent));
        table = extent == null || extent->Lost ? 0 : extent->Table;
        if (table != 0)
            return PageStatus.Ok;
        if (extent != null && extent->Lost)
            return PageStatus.Lost;
        ReplicaSegment* record = _segments.Find(segment);
        return record != null && record->State == SegmentState.Gone ? PageStatus.Gone : PageStatus.Ok;
    }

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

    /// <summary>The entry of a page, numbered within its segment. Null: it was never written.</summary>
    public PageEntry* FindEntry(uint table, ulong page) => Walk(_tables, table, (int)(page % Layout.PagesPerExtent));

    /// <summary>Walks a table of one or two levels to the entry of a page, numbered within its extent.</summary>
    public static PageEntry* Walk(byte* tables, uint root, int page)
    {
        uint leaf = root;
        if ((root & WindowLayout.Directory) != 0)
        {
            var directory = (uint*)(tables + ((long)(root & ~WindowLayout.Directory) * WindowLayout.TableUnit));
            leaf = directory[page / WindowLayout.PagesPerLeaf];
        }
        else if (page >= WindowLayout.PagesPerLeaf)
            return null;
        return leaf == 0
            ? null
            : (PageEntry*)(tables + ((long)leaf * WindowLayout.TableUnit)) + (page % WindowLayout.PagesPerLeaf);
    }

    /// <summary>The bytes of a page; null for zeros.</summary>
    public byte* ImageOf(in PageEntry entry) =>
        entry.Slot == 0 ? null : _slots + ((long)(entry.Slot - 1) << Layout.PageShift);

    public ExtentRecord* At(int index) => _extents + index;

    public int IndexOf(ExtentRecord* record) => (int)(record - _extents);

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
