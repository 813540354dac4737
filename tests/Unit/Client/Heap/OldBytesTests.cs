using Rum.Core;
using Rum.Pager.Heap;

namespace Rum.Unit.Heap;

/// <summary>
/// Pages that are promised to read as zeros hold none of the past, whatever went wrong or came between while they were
/// dropped.
/// </summary>
public sealed unsafe class OldBytesTests
{
    private const int RunBytes = 1 << 20;

    [Fact]
    public void An_object_that_comes_back_beside_a_page_being_dropped_leaves_its_page_dirty()
    {
        const int Objects = 10;
        var space = new FakeSpace();
        using var pages = new PageRuns(space);
        int sizeClass = SizeClasses.Of(3072);
        Assert.Equal(Objects, SizeClasses.SlabObjects(sizeClass));
        var slabs = new SlabClass(sizeClass, pages);
        CachedObject* entries = stackalloc CachedObject[Objects];
        ClassCache* cache = stackalloc ClassCache[1];
        *cache = new ClassCache { Entries = entries, Capacity = Objects };
        Assert.Equal(RumError.None, slabs.Refill(cache, Objects));
        nint slab = entries[0].Address;
        // The first page is free then; the second one has the end of a free object, and one that is in use.
        slabs.Return(cache, 2);
        var dropped = new HashSet<nint>();
        space.OnDiscard = (address, length) =>
        {
            for (nint page = address; page < address + (nint)length; page += Layout.PageSize)
                dropped.Add(page);
            if (cache->Count > 0)
                slabs.Return(cache, cache->Count);
        };
        slabs.DiscardIdle(space, all: true);
        Assert.Equal(RumError.None, pages.TakeRun(SizeClasses.SlabPages(sizeClass), 1, out nint run, out bool zero));
        Assert.Equal(slab, run);
        for (int page = 0; zero && page < SizeClasses.SlabPages(sizeClass); page++)
            Assert.Contains(run + (page * Layout.PageSize), dropped);
    }

    [Fact]
    public void What_could_not_be_dropped_is_not_promised_to_be_zeros()
    {
        var space = new FakeSpace();
        using var heap = new RemoteHeap(space);
        Assert.Equal(RumError.None, heap.Allocate(RunBytes, out nint used));
        Assert.Equal(RumError.None, heap.Free(used));
        space.DiscardEnds = RumError.Timeout;
        heap.Maintain(all: true);
        Assert.Equal(RumError.None, heap.AllocateZeroed(RunBytes, out nint again, out bool zero));
        Assert.False(zero && again == used, "old bytes were promised to be zeros");
        // Small objects too leave pages behind.
        var objects = new nint[4096];
        for (int i = 0; i < objects.Length; i++)
            Assert.Equal(RumError.None, heap.Allocate(4096, out objects[i]));
        foreach (nint one in objects)
            Assert.Equal(RumError.None, heap.Free(one));
        heap.Maintain(all: true);
        Assert.Equal(0, space.DiscardedBytes);
        var small = new HashSet<nint>(objects);
        for (int i = 0; i < 16; i++)
        {
            Assert.Equal(RumError.None, heap.AllocateZeroed(RunBytes, out nint run, out zero));
            Assert.False(
                zero
                    && Enumerable
                        .Range(0, RunBytes / Layout.PageSize)
                        .Any(page => small.Contains(run + (page * Layout.PageSize))),
                "old bytes were promised to be zeros"
            );
        }
        space.DiscardEnds = RumError.None;
        heap.Maintain(all: true);
        Assert.True(space.DiscardedBytes > 0);
    }

    [Fact]
    public void Extents_that_may_have_been_given_back_are_used_only_when_they_are_charged_again()
    {
        var space = new FakeSpace();
        using var heap = new RemoteHeap(space);
        var runs = new List<nint>();
        for (int i = 0; i < 8 * 64; i++)
        {
            Assert.Equal(RumError.None, heap.Allocate(RunBytes, out nint run));
            runs.Add(run);
        }
        // The council decides it, and its answer is lost.
        space.ReleaseEnds = RumError.Unavailable;
        foreach (nint run in runs)
            Assert.Equal(RumError.None, heap.Free(run));
        heap.Maintain(all: true);
        Assert.True(space.Releases > 0);
        for (int i = 0; i < 8 * 64; i++)
        {
            Assert.Equal(RumError.None, heap.Allocate(RunBytes, out nint run));
            Assert.True(space.Holds(run, RunBytes), $"{run:x} is in an extent whose pages the silos drop");
        }
    }
}
