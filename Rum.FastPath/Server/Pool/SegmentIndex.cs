using Rum.Core;
using Rum.FastPath.Direct;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Server.Pool;

/// <summary>The segments that a replica knows, live and lately freed, found by a hash of their ids.</summary>
internal sealed unsafe class SegmentIndex : IDisposable
{
    // A freed segment is remembered until this many were freed after it: longer than any frame lives in a network.
    private const int GoneMax = 16 * 1024;

    private readonly int _segmentMax;
    private readonly ReplicaSegment* _segments; // index 0 is none
    private readonly NativeRegion _segmentMemory;
    private readonly NativeRegion _segmentBucketMemory;
    private readonly NativeRegion _goneMemory;
    private readonly int* _segmentBuckets;
    private readonly uint _segmentBucketMask;
    private readonly ulong* _gone; // ring of freed ids
    private readonly int _goneMax;
    private int _segmentFree;
    private int _goneNext;
    private int _goneCount;

    public SegmentIndex(int segmentMax)
    {
        _segmentMax = segmentMax;
        int buckets = WindowLayout.BucketsFor(_segmentMax);
        _segmentBucketMask = (uint)buckets - 1;
        _goneMax = Math.Max(1, Math.Min(GoneMax, _segmentMax / 2));
        _segmentMemory = new NativeRegion((_segmentMax + 1L) * sizeof(ReplicaSegment));
        _segmentBucketMemory = new NativeRegion((long)buckets * sizeof(int));
        _goneMemory = new NativeRegion((long)_goneMax * sizeof(ulong));
        _segments = (ReplicaSegment*)_segmentMemory.Start;
        _segmentBuckets = (int*)_segmentBucketMemory.Start;
        _gone = (ulong*)_goneMemory.Start;
    }

    /// <summary>No record from this index on was ever used.</summary>
    public int End { get; private set; } = 1;

    public int Live { get; private set; }

    public ReplicaSegment* At(int index) => _segments + index;

    public ReplicaSegment* Find(ulong id)
    {
        for (int i = _segmentBuckets[WindowLayout.Mix(id) & _segmentBucketMask]; i != 0; i = _segments[i].Next)
            if (_segments[i].Id == id)
                return _segments + i;
        return null;
    }

    /// <summary>Enters a segment that isn't known; null when there is no room.</summary>
    public ReplicaSegment* AddLive(ulong id, bool sparse)
    {
        ReplicaSegment* record = Add(id);
        if (record == null)
            return null;
        record->State = SegmentState.Live;
        record->Sparse = sparse;
        Live++;
        return record;
    }

    /// <summary>Remembers a segment as freed, also one that was never seen. Its extents must be gone.</summary>
    public void MarkGone(ulong id)
    {
        ReplicaSegment* record = Find(id);
        if (record == null)
        {
            ForgetOldestGone(always: _segmentFree == 0 && End > _segmentMax);
            record = Add(id);
        }
        if (record == null || record->State == SegmentState.Gone)
            return;
        if (record->State == SegmentState.Live)
            Live--;
        record->State = SegmentState.Gone;
        ForgetOldestGone(always: false);
        _gone[(_goneNext + _goneCount) % _goneMax] = id;
        _goneCount++;
    }

    public static PageStatus CheckFence(ReplicaSegment* owner, ulong token, ref PageVersion current)
    {
        if (owner == null)
            return PageStatus.NotFenced;
        if (owner->State == SegmentState.Gone)
            return PageStatus.Gone;
        if (token == owner->Fence)
            return PageStatus.Ok;
        current = new PageVersion(owner->Fence, 0);
        return token < owner->Fence ? PageStatus.Fenced : PageStatus.NotFenced;
    }

    public static void Confirm(ReplicaSegment* record, PageVersion mark)
    {
        if (record->Confirmed < mark)
            (record->ConfirmedToken, record->ConfirmedSequence) = (mark.Token, mark.Sequence);
    }

    public void Dispose()
    {
        _segmentMemory.Dispose();
        _segmentBucketMemory.Dispose();
        _goneMemory.Dispose();
    }

    private ReplicaSegment* Add(ulong id)
    {
        int index = _segmentFree;
        if (index != 0)
            _segmentFree = _segments[index].Next;
        else if (End <= _segmentMax)
            index = End++;
        else
            return null;
        int* bucket = _segmentBuckets + (WindowLayout.Mix(id) & _segmentBucketMask);
        _segments[index] = new ReplicaSegment { Id = id, Next = *bucket };
        *bucket = index;

        return _segments + index;
    }

    private void ForgetOldestGone(bool always)
    {
        if (_goneCount == 0 || (_goneCount < _goneMax && !always))
            return;
        ulong id = _gone[_goneNext];
        _goneNext = (_goneNext + 1) % _goneMax;
        _goneCount--;
        int* link = _segmentBuckets + (WindowLayout.Mix(id) & _segmentBucketMask);
        while (_segments[*link].Id != id)
            link = &_segments[*link].Next;
        int index = *link;
        *link = _segments[index].Next;
        _segments[index] = new ReplicaSegment { Next = _segmentFree };
        _segmentFree = index;
    }
}
