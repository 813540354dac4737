using Rum.Pager.Jobs;
using Rum.Pager.Paging;

namespace Rum.Unit.Tests.Pager;

public sealed class ChangeQueueTests : IDisposable
{
    private const int Pages = 8,
        Places = 12,
        Threads = 4;

    private readonly SlotTable _slots = new();
    private readonly BlockQueues _blocks = new();
    private readonly PageTable _table;
    private readonly ChangeQueue _queue;

    public ChangeQueueTests()
    {
        _table = new(_slots, _blocks, new SparseLeaves(new(_slots)), default);
        _queue = new(_table, Apply);
    }

    [Theory, InlineData(1), InlineData(2), InlineData(3)]
    public void Concurrent_calls_have_the_same_result_in_whatever_order_they_are_reported(int seed)
    {
        var random = new Random(seed);
        // Each thread has one mapping, in which only the page of its own number is used.
        int[] places = [.. Enumerable.Range(0, Threads)];
        for (int thread = 0; thread < Threads; thread++)
            _table[places[thread] * Pages + thread] = PageEntry.New;
        for (int round = 0; round < 500; round++)
        {
            List<Queue<MappingChange>> calls = [];
            for (int thread = 0; thread < Threads; thread++)
            {
                int[] free = [.. Enumerable.Range(0, Places).Except(places)];
                long from = places[thread] * Pages;
                places[thread] = free[random.Next(2)];
                calls.Add(new([Remap(from, places[thread] * Pages), Unmap(from)]));
            }
            for (; calls.Count > 0; calls.RemoveAll(static call => call.Count == 0))
                Report(calls[random.Next(calls.Count)].Dequeue());
            Assert.True(_queue.IsEmpty);
            Assert.Equal(places.Select(static (place, thread) => place * Pages + thread).Order(), Used());
        }
    }

    [Fact]
    public void A_late_munmap_spares_the_pages_that_were_moved_into_its_range()
    {
        _table[1] = _table[Pages + 2] = PageEntry.New;
        Report(Remap(0, Pages), Unmap(0), Unmap(Pages));
        Assert.Equal([Pages + 1], Used());
    }

    [Fact]
    public void A_source_that_stayed_mapped_is_not_taken_for_one_whose_unmapping_is_late()
    {
        _table[1] = PageEntry.New;
        Report(Remap(0, Pages), Unmap(0), Remap(Pages, 0), Unmap(0));
        Assert.Empty(Used());
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_shrinking_move_that_is_reported_with_its_former_length_spares_its_neighbors(bool hasTail)
    {
        _table[1] = _table[2 * Pages + 3] = PageEntry.New;
        _table[5] = hasTail ? PageEntry.New : default;
        MappingChange[] tail = hasTail ? [new(ChangeKind.Unmap, 2, Pages - 2)] : [];
        Report([Remap(0, 2 * Pages), .. tail, new(ChangeKind.Unmap, 0, 2)]);
        _queue.ApplyAll();
        Assert.Equal([2 * Pages + 1, 2 * Pages + 3], Used());
    }

    [Fact]
    public void A_move_whose_source_stays_and_is_unmapped_in_parts_keeps_its_length()
    {
        _table[1] = _table[5] = PageEntry.New;
        _queue.Add(Remap(0, 2 * Pages));
        Report(new(ChangeKind.Unmap, 2, Pages - 2), new(ChangeKind.Unmap, 0, 2));
        _queue.ApplyAll();
        Assert.Equal([2 * Pages + 1, 2 * Pages + 5], Used());
    }

    // The first two changes bring a remote page into a range that had none.
    [Theory]
    [InlineData(false, Pages + 1), InlineData(false, null)]
    [InlineData(true, Pages + 1), InlineData(true, 2 * Pages + 1)]
    public void The_marker_tells_whether_a_call_has_taken_a_page_that_was_moved_into_its_range(bool moves, int? marked)
    {
        var markers = new Markers(marked) { IsChanging = true };
        var (queue, recent) = (new ChangeQueue(_table, Apply, markers), new RecentMoves());
        _table[1] = default(PageEntry).At(PagePlace.Remote).WithSlot(PageEntry.Home);
        MappingChange[] call = moves ? [Remap(Pages, 2 * Pages), Unmap(Pages)] : [Unmap(Pages)];
        foreach (MappingChange change in (MappingChange[])[Remap(0, Pages), Unmap(0), .. call])
            queue.Add(change, recent.Add(change));
        queue.Apply();
        Assert.False(queue.IsEmpty);
        markers.IsChanging = false;
        queue.Apply();
        Assert.True(queue.IsEmpty);
        Assert.Equal(marked is { } page ? [page] : [], Used());
    }

    public void Dispose()
    {
        _table.Dispose();
        _blocks.Dispose();
        _slots.Dispose();
    }

    private static MappingChange Remap(long from, long to) => new(ChangeKind.Remap, from, Pages, to);

    private static MappingChange Unmap(long first) => new(ChangeKind.Unmap, first, Pages);

    private IEnumerable<int> Used() => Enumerable.Range(0, Places * Pages).Where(page => _table[page] != default);

    private void Report(params MappingChange[] changes)
    {
        foreach (MappingChange change in changes)
        {
            _queue.Add(change);
            _queue.Apply();
        }
    }

    private void Apply(MappingChange change)
    {
        if (change.Kind == ChangeKind.Remap)
            _table.Move(change.First, change.To, change.Count);
        else
            _table.Clear(change.First, change.End);
    }

    private sealed class Markers(int? marked) : IPageMarkers
    {
        internal bool IsChanging { get; set; }

        public bool HasUnreadChange() => IsChanging;

        public ulong MarkedFrom(long page) => marked - page is >= 0 and < 64 and long bit ? 1UL << (int)bit : 0;
    }
}
