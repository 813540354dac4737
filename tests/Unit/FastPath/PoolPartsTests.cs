using Rum.FastPath.Server.Pool;

namespace Rum.Unit.FastPath;

/// <summary>The parts of a page pool, without the pool.</summary>
public sealed unsafe class PoolPartsTests : IDisposable
{
    private readonly SlotArena _arena = new(SlotArena.SlotsPerBlock);
    private readonly SlotArena _tableArena = new(PageTables.SlotsFor(16), huge: false);
    private readonly PageTables _tables;
    private readonly SegmentIndex _segments = new(segmentMax: 4);
    private readonly PageIndex _extents;
    private readonly SlotStore _slots;

    public PoolPartsTests()
    {
        _slots = new SlotStore(new SlotCache(_arena, isShared: false), reserveSlots: 16, keptFree: 16);
        _tables = new PageTables(new SlotCache(_tableArena, isShared: false));
        _extents = new PageIndex(extentMax: 2, _segments, _tables.Start, _slots.Address(1));
    }

    private long Taken => _arena.Slots - _slots.Available;

    [Fact]
    public void What_a_driver_may_still_send_is_not_given_out_again()
    {
        uint sent = _slots.Take();
        _slots.Holds = true;
        _slots.Return(sent);
        Assert.NotEqual(sent, _slots.Take());
        _slots.Holds = false;
        Assert.Equal(1, Taken);
    }

    [Fact]
    public void Freed_segments_are_forgotten_oldest_first_and_push_out_no_live_one()
    {
        _segments.AddLive(1, sparse: false);
        for (ulong id = 2; id <= 9; id++)
            _segments.MarkGone(id);
        Assert.Equal([1, 8, 9], Enumerable.Range(1, 9).Where(id => _segments.Find((ulong)id) != null));
        Assert.Equal(1, _segments.Live);
    }

    [Fact]
    public void An_extent_that_was_just_found_and_then_removed_is_gone_and_leaves_its_room()
    {
        ReplicaSegment* segment = _segments.AddLive(1, sparse: false);
        _extents.FindOrAdd(segment, 0, shard: 0, latestCut: 0);
        _extents.FindOrAdd(segment, 1, shard: 0, latestCut: 0);
        Assert.True(_extents.FindOrAdd(segment, 2, shard: 0, latestCut: 0) == null);
        _extents.Remove(segment, _extents.IndexOf(_extents.Find(1, 0)));
        Assert.True(_extents.Find(1, 0) == null);
        Assert.True(_extents.FindOrAdd(segment, 2, shard: 0, latestCut: 0) != null);
    }

    [Fact]
    public void A_cut_keeps_the_image_of_its_moment_and_no_later_one()
    {
        using var dropped = new DroppedTables(_slots, _tables, capacity: 2);
        var cut = new PoolCut(_slots, _extents, _tables, keepsNothing: false);
        var pages = new PageStore(_slots, _segments, _extents, dropped, cut, _tables, window: null, firstRecord: 0);
        ReplicaSegment* segment = _segments.AddLive(1, sparse: false);
        ExtentRecord* extent = _extents.FindOrAdd(segment, 0, shard: 0, cut.Number);
        void Write(ulong sequence) =>
            pages.Store(segment, extent, 0, pages.EntryForWrite(segment, extent, 0), new(1, sequence), _slots.Take());

        Write(1);
        cut.Mark(name: 7);
        Write(2);
        Write(3);
        Assert.Equal((1, 2), (pages.Count, Taken));
        pages.RemoveExtent(segment, _extents.IndexOf(extent));
        Assert.True(dropped.Collect());
        Assert.Equal((0, 1), (pages.Count, Taken));
        cut.End();
        Assert.True(cut.ThawOne());
        Assert.Equal(0, Taken);
    }

    public void Dispose()
    {
        foreach (IDisposable part in (IDisposable[])[_slots, _extents, _segments, _tables, _arena, _tableArena])
            part.Dispose();
    }
}
