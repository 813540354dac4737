using Rum.Pager.Paging;

namespace Rum.Unit.Tests.Pager;

public sealed class CpuSharingTests
{
    private const long DenseNs = 20_000;

    private readonly CpuSharing _sharing = new();
    private long _nowNs = 1;

    [Theory]
    [InlineData(DenseNs)]
    // As where the two wake each other's CPUs on a busy host.
    [InlineData(1_500_000)]
    public void It_begins_with_a_run_of_one_threads_faults(long gapNs)
    {
        Assert.Equal(CpuSharing.RunFaults, FaultsUntilItBegins(gapNs));
        Assert.True(_sharing.GoesOn(1, ahead: 0, _nowNs += gapNs));
        Assert.False(_sharing.GoesOn(2, ahead: 0, _nowNs += gapNs));
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(3, false)]
    [InlineData(10, true)]
    public void It_ends_where_many_faults_belong_to_scans(int scanEvery, bool goesOn)
    {
        FaultsUntilItBegins(DenseNs);
        Assert.Equal(
            goesOn,
            Enumerable.Range(1, 100).All(fault => _sharing.GoesOn(1, fault / scanEvery, _nowNs += DenseNs))
        );
    }

    [Fact]
    public void Rare_faults_and_threads_that_take_turns_never_begin_it()
    {
        Assert.Null(FaultsUntilItBegins(2 * CpuSharing.GapNsMax));
        Assert.Null(FaultsUntilItBegins(DenseNs, threads: 2));
    }

    [Fact]
    public void On_a_busy_cpu_it_is_tried_ever_more_rarely_and_at_once_again_when_it_has_paid()
    {
        for (int starved = 0; starved < 15; starved++)
            Assert.NotNull(FaultsUntilItBegins(DenseNs));
        Assert.InRange(FaultsUntilItBegins(DenseNs)!.Value * DenseNs, 32_000_000, 64_000_000);

        int? faults = null;
        for (int paid = 0; paid < 8; paid++)
        {
            for (int fault = 0; fault < CpuSharing.PayingFaults; fault++)
                _sharing.GoesOn(1, ahead: 0, _nowNs += DenseNs);
            faults = FaultsUntilItBegins(DenseNs);
        }

        Assert.Equal(CpuSharing.RunFaults, faults);
    }

    [Fact]
    public void While_the_kernel_keeps_the_two_together_it_stays_due()
    {
        bool[] due = [.. Enumerable.Range(0, 10_000).Select(_ => _sharing.IsDue(1, ahead: 0, _nowNs += DenseNs))];
        Assert.DoesNotContain(false, due[CpuSharing.RunFaults..]);
    }

    private int? FaultsUntilItBegins(long gapNs, int threads = 1)
    {
        for (int fault = 0; fault < 200_000; fault++)
        {
            if (!_sharing.IsDue(1 + fault % threads, ahead: 0, _nowNs += gapNs))
                continue;
            _sharing.Begin();
            return fault + 1;
        }

        return null;
    }
}
