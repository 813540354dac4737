using Rum.Pager.Session;

namespace Rum.Unit.Tests.Heap;

public sealed class HeapReservationTests
{
    private const long Tib = 1L << 40;

    [Theory]
    [InlineData(0, Tib)]
    [InlineData(2 * Tib + 1, 8 * Tib)]
    [InlineData(long.MaxValue, 16 * Tib - (64 << 20))]
    public void A_heap_can_outgrow_its_cluster_up_to_the_size_of_a_segment(long clusterBytes, long reservedBytes) =>
        Assert.Equal(reservedBytes, AnonymousSpace.ReservationFor(clusterBytes));
}
