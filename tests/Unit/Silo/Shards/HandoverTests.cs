using Rum.Core;
using Rum.Core.Council;

namespace Rum.Tests.Unit.Core;

/// <summary>A silo that stops hands over what only it holds.</summary>
public sealed class HandoverTests
{
    [Fact]
    public void The_last_copies_move_away_and_return_after_the_restart()
    {
        var bench = new CopyBench(100, 100, 100);
        SegmentResult data = bench.Allocate(30, copies: 1);
        long held = bench.Status.Members[0].Charged;
        Assert.Equal(RumError.Pending, HandOver(bench, 0).Error);
        bench.Settle();
        Assert.Equal(RumError.None, HandOver(bench, 0).Error);

        bench.Council.Join("silo0", 100 * CopyBench.Extent);
        Assert.Equal([1], bench.CopiesOf(data));
        bench.Settle();
        Assert.Equal(held, bench.Status.Members[0].Charged);
    }

    [Fact]
    public void A_silo_whose_pages_have_another_copy_does_not_wait()
    {
        var bench = new CopyBench(100, 100, 100);
        bench.Allocate(30);
        Assert.Equal(RumError.None, HandOver(bench, 0).Error);
        Assert.Equal(0, bench.Status.Learning);
    }

    [Fact]
    public void Of_two_that_stop_together_the_second_hands_over_what_both_hold_to_the_others()
    {
        var bench = new CopyBench(100, 100, 100, 100);
        SegmentResult data = bench.Allocate(40);
        Assert.Equal(RumError.None, HandOver(bench, 0).Error);
        Assert.Equal(RumError.Pending, HandOver(bench, 1).Error);
        bench.Settle();
        Assert.Equal(RumError.None, HandOver(bench, 1).Error);
        Assert.DoesNotContain(bench.ShardsOf(data).SelectMany(static it => it.Replicas), it =>
            bench.Silos[..2].Contains(it.Silo)
        );
    }

    [Fact]
    public void When_all_stop_nobody_waits_and_nothing_is_copied()
    {
        var bench = new CopyBench(100, 100, 100);
        SegmentResult data = bench.Allocate(30, copies: 1);
        Assert.Equal(RumError.Pending, HandOver(bench, 0).Error);
        Assert.Equal(RumError.Pending, HandOver(bench, 1).Error);
        Assert.All([2, 0, 1], silo => Assert.Contains("no other silo", HandOver(bench, silo).Message));
        Assert.Equal(0, bench.Status.Learning);
        Assert.Equal([1], bench.CopiesOf(data));
        bench.CheckState();
    }

    [Fact]
    public void Without_capacity_it_gives_up_with_the_figures_and_fills_no_silo()
    {
        var bench = new CopyBench(10, 10);
        bench.Allocate(16, copies: 1);
        Result refused = HandOver(bench, 0);
        Assert.Equal(RumError.OutOfMemory, refused.Error);
        Assert.Matches("the other silos have .* free for ", refused.Message);
        Assert.Equal(0, bench.Status.Learning);
    }

    [Fact]
    public void It_is_not_refused_for_a_reservation_before_the_silo_was_asked_to_give_that_back()
    {
        var bench = new CopyBench(10, 10);
        bench.Allocate(8, copies: 1);
        Reserve(1, 10 * CopyBench.Extent);
        Assert.Equal(RumError.OutOfMemory, HandOver(bench, 0).Error);
        Assert.Equal(bench.Silos[1], Assert.Single(bench.Council.Machine.ContendedSilos).Id);
        Reserve(2, 1 << 20);
        Assert.Equal(RumError.Pending, HandOver(bench, 0).Error);

        void Reserve(ulong sequence, long bytes) =>
            bench.Council.Say(new ReserveSparse(bench.Silos[1], bench.LifeOf(1).Incarnation, sequence, 0, bytes));
    }

    private static Result HandOver(CopyBench bench, int silo) => bench.Council.Say(new HandOver(bench.LifeOf(silo)));
}
