using System.Globalization;
using Rum.Core;
using Rum.Pager.Heap;

namespace Rum.Unit.Heap;

/// <summary>
/// The heap's books cover a terabyte; whoever fills or scans all that can be read (mlockall, some kernels) must not
/// meet them beyond what is used.
/// </summary>
public sealed unsafe class SparseTableTests
{
    private const long Reserved = 1L << 40;
    private const long Pages = Reserved / Layout.PageSize;

    [Fact]
    public void Tables_can_be_read_only_as_far_as_they_are_used()
    {
        using var table = new SpanTable(new FakeSpace(Reserved).BaseAddress, Reserved);
        table.Cover(Layout.PagesPerExtent);
        uint id = table.Create(SpanKind.Free, table.AddressOf(0), Layout.PagesPerExtent);
        table.MapEnds(id);
        Assert.Equal(id, table.SpanOf(Layout.PagesPerExtent - 1));
        Assert.Equal(0u, table.SpanOf(Layout.PagesPerExtent));
        Assert.Equal(0u, table.SpanOf(Pages - 1));
        Assert.Equal("rw-p", Access(table.Map));
        Assert.Equal("rw-p", Access(table.Spans + id));
        Assert.Equal("---p", Access(table.Map + 2 * Layout.PagesPerExtent));
        Assert.Equal("---p", Access(table.Map + Pages - 1));
        Assert.Equal("---p", Access(table.Spans + Pages / 2));
    }

    [Fact]
    public void A_thread_frees_what_others_allocated_after_the_heap_grew()
    {
        using var heap = new RemoteHeap(new FakeSpace(Reserved));
        Assert.Equal(RumError.None, heap.Allocate(64, out nint first));
        nint later = 0;
        var other = new Thread(() =>
        {
            for (int i = 0; i < 1000; i++)
                Assert.Equal(RumError.None, heap.Allocate(1 << 20, out _));
            Assert.Equal(RumError.None, heap.Allocate(20_000, out later));
        });
        other.Start();
        other.Join();
        Assert.Equal(RumError.None, heap.Free(later));
        Assert.Equal(RumError.None, heap.Free(first));
        Assert.Equal(RumError.BadPointer, heap.Free(later));
    }

    // As the kernel lists it in /proc/self/maps.
    private static string Access(void* address)
    {
        foreach (string line in File.ReadLines("/proc/self/maps"))
        {
            string[] words = line.Split(' ', 3),
                ends = words[0].Split('-');
            if (
                (ulong)address >= ulong.Parse(ends[0], NumberStyles.HexNumber)
                && (ulong)address < ulong.Parse(ends[1], NumberStyles.HexNumber)
            )
                return words[1];
        }

        return "unmapped";
    }
}
