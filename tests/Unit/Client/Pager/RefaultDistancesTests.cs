using Rum.Pager.Paging;

namespace Rum.Unit.Tests.Pager;

public sealed unsafe class RefaultDistancesTests
{
    private const int CachePages = 3200;

    [Theory]
    [InlineData(1.4, true)]
    [InlineData(1.8, true)]
    [InlineData(4, true)]
    [InlineData(3, false)]
    [InlineData(20, false)]
    public void Loops_and_random_access_are_spared_the_share_of_their_remote_pages_that_fits(double caches, bool loops)
    {
        var distances = new RefaultDistances(new FixedRoom());
        var random = new Random(1);
        int[] leftAt = new int[(int)((caches - 1) * CachePages)];
        int tick = 0,
            faults = 20 * leftAt.Length;
        for (int step = -leftAt.Length; step < faults; step++)
        {
            int page = loops || step < 0 ? (step + leftAt.Length) % leftAt.Length : random.Next(leftAt.Length);
            if (step >= 0)
            {
                distances.Returned(tick - leftAt[page]);
                distances.Faulted(tick - leftAt[page], byScan: loops, waitedNs: 10);
            }
            leftAt[page] = tick;
            distances.Left(0);
            if (step % (CachePages / 32) != 0)
                continue;
            tick++;
            distances.Tick();
        }
        Assert.InRange(distances.SparedByHalfMore / faults / Math.Min(0.5 / (caches - 1), 1), 0.7, 1.1);
        Assert.InRange(distances.SparedByTwice / faults / Math.Min(1 / (caches - 1), 1), 0.7, 1.1);
        // The distances reach eight caches.
        if (caches < 8)
            Assert.InRange((double)distances.ExtraPagesToSpare(10.0 * faults / 2)! / leftAt.Length, 0.4, 0.7);
        Assert.Null(distances.ExtraPagesToSpare(10.0 * faults + 1));
    }

    [Fact]
    public void A_larger_cache_at_the_last_fault_hardly_changes_the_reported_size()
    {
        var room = new FixedRoom();
        var distances = new RefaultDistances(room);
        for (int fault = 1; fault < CachePages; fault++)
            distances.Faulted(0, byScan: false, waitedNs: 10);

        room.Resize(2 * CachePages);
        distances.Faulted(0, byScan: false, waitedNs: 10);

        Assert.Equal(CachePages + 1, distances.CachePages);
    }

    private sealed class FixedRoom : CacheRoom
    {
        public FixedRoom()
            : base(null) => Size = CachePages;

        internal override long Free => 0;

        internal override int Reserve => 0;

        internal override int LoansMax => 0;

        internal void Resize(long pages) => Size = pages;

        internal override int TakeFrames(int wanted, out int count) => throw new NotSupportedException();

        internal override void GiveFrame(int frame) => throw new NotSupportedException();

        internal override int Keep(byte* image) => throw new NotSupportedException();
    }
}
