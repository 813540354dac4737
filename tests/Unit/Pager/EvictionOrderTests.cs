using Rum.FastPath.Client;
using Rum.Pager.Paging;

namespace Rum.Unit.Tests.Pager;

/// <summary>Which page goes next.</summary>
public sealed class EvictionOrderTests
{
    private const int WritesMax = 2;

    private readonly EvictionOrder _order = new(bound: 10);
    private readonly int[] _writesAt = new int[IPageChannel.SilosMax];

    public EvictionOrderTests()
    {
        for (int page = 1; page <= 5; page++)
            _order.Add(page);
    }

    [Fact]
    public void The_oldest_goes_first_and_what_could_not_go_comes_last()
    {
        _order.PutLast(1);
        _order.Remove(3);
        Assert.Equal([2, 4, 5, 1], Line());
    }

    [Fact]
    public void A_pinned_page_is_never_chosen_whatever_happens_to_it()
    {
        _order.Remove(1);
        _order.Remove(1);
        _order.PutLast(1);
        _order.Written(1);
        Assert.Equal([2, 3, 4, 5], Line());
        _order.Add(1);
        Assert.Equal([2, 3, 4, 5, 1], Line());
    }

    [Fact]
    public void Changed_pages_wait_for_their_silo_and_go_before_all_others_then()
    {
        _writesAt[7] = WritesMax;
        _order.PutAside(2, silo: 7);
        _order.PutAside(1, silo: 7);
        Assert.Equal(3, _order.Choose(_writesAt, WritesMax));
        Assert.Equal([3, 4, 5], Line());
        _writesAt[7]--;
        Assert.Equal(2, _order.Choose(_writesAt, WritesMax));
        _order.Written(2);
        Assert.Equal(1, _order.Choose(_writesAt, WritesMax));
        _order.Remove(1);
        Assert.Equal(3, _order.Choose(_writesAt, WritesMax));
        Assert.Equal([3, 4, 5, 2], Line());
    }

    [Fact]
    public void Pages_go_early_after_a_while_but_for_those_that_wait_or_are_pinned()
    {
        // One came after the fourth, an eighth of what has room.
        Assert.Equal([1, 2, 3, 4], Early());
        _order.PutAside(1, silo: 7);
        _order.Remove(2);
        Assert.Equal([3, 4, 5], Early());
        _order.PutLast(3);
        Assert.Equal([4, 5], Early());
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(2, 3)]
    [InlineData(RefaultHistory.HeatMax, 63)]
    public void A_hot_page_outlasts_rounds_of_cold_ones_but_not_all(int heat, int rounds)
    {
        _order.Add(6, heat);
        for (int turn = 0; turn < 5 * rounds; turn++)
        {
            Assert.NotEqual(6, _order.First);
            Assert.False(turn < 5 * (rounds - 1) && _order.MayGoWith(_order.First, 6));
            _order.PutLast(_order.First);
        }

        Assert.Equal((6, heat), (_order.First, _order.Evict(6)));
    }

    [Fact]
    public void A_page_on_probation_goes_first_after_a_while_and_takes_only_its_like_along()
    {
        var order = new EvictionOrder(bound: 1024);
        order.Add(1);
        order.Add(2, RefaultHistory.Probation);
        order.Add(3, RefaultHistory.Probation);
        for (int page = 4; page <= 2 + (1024 / 16); page++)
        {
            Assert.Equal(1, order.First);
            order.Add(page);
        }

        Assert.Equal((2, true, false), (order.First, order.MayGoWith(2, 3), order.MayGoWith(2, 1)));
        Assert.Equal((RefaultHistory.Probation, 1), (order.Evict(2), order.First));
    }

    [Fact]
    public void A_page_on_probation_goes_early_where_no_other_can()
    {
        _order.Add(6, RefaultHistory.Probation);
        for (int page = 1; page <= 5; page++)
            _order.Remove(page);
        Assert.Equal(6, _order.First);
    }

    private List<int> Early() => [.. Enumerable.Range(1, 5).Where(page => _order.MayGoWith(_order.First, page))];

    // A full round, after which cold pages stand as they did.
    private List<int> Line()
    {
        var line = new List<int>();
        for (int page; !line.Contains(page = _order.First); _order.PutLast(page))
            line.Add(page);
        return line;
    }
}
