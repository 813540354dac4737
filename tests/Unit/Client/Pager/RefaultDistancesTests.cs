using Rum.Pager;
using Rum.Pager.Paging;
using Rum.Pager.Session;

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
                distances.Faulted(tick - leftAt[page], byScan: loops);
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
    }

    [Fact]
    public void A_larger_cache_at_the_last_fault_hardly_changes_the_reported_size()
    {
        var room = new FixedRoom();
        var distances = new RefaultDistances(room);
        for (int fault = 1; fault < CachePages; fault++)
            distances.Faulted(0, byScan: false);

        room.Resize(2 * CachePages);
        distances.Faulted(0, byScan: false);

        Assert.Equal(CachePages + 1, distances.CachePages);
    }

    [Fact]
    public void The_advice_rounds_the_estimates_and_names_the_memory() =>
        Assert.Equal(
            "The job waited 2.5 s for 41,914 page faults, with a local cache of 190 MiB.\nIt would have had about "
                + "29,000 with 1.5 times that memory (95 MiB more), and about 87 with twice as much.\n",
            MemoryAdvice.For(
                new PagerStatistics
                {
                    Faults = 41_914,
                    FaultsWithHalfMore = 29_345,
                    FaultsWithTwice = 87,
                    RefaultCacheBytes = 190 << 20,
                    WaitedNs = 2_500_000_000,
                }
            )
        );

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
