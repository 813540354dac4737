using Rum.Pager.Heap;
using Rum.Pager.Session;
using Rum.Unit.Heap;

namespace Rum.Unit.Tests.Pager;

public sealed class UpkeepTests
{
    [Fact]
    public void A_program_that_frees_all_the_time_does_not_keep_the_council_from_being_told()
    {
        using var heap = new RemoteHeap(new FakeSpace());
        using var told = new ManualResetEventSlim();
        using var upkeep = new Upkeep(heap, told.Set);
        Assert.True(
            SpinWait.SpinUntil(
                () =>
                {
                    heap.TidyLater!();
                    return told.IsSet;
                },
                20_000
            ),
            "upkeep only tidied the heap"
        );
    }
}
