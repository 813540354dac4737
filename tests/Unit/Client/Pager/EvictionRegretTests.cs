using Rum.Pager.Jobs;
using Rum.Pager.Paging;

namespace Rum.Unit.Tests.Pager;

/// <summary>How faults on evicted pages limit read-ahead.</summary>
public sealed class EvictionRegretTests : IDisposable
{
    private const int PagesPerTick = 1000;

    private readonly JobRoom _room = new(new());
    private readonly EvictionRegret _regret;

    public EvictionRegretTests()
    {
        _room.Set(PagesPerTick * EvictionRegret.TicksPerCache, 0);
        _regret = new(_room);
    }

    public void Dispose() => _room.Dispose();

    [Theory]
    [InlineData(9, 0, 1), InlineData(50, 0, 6), InlineData(500, EvictionRegret.SoonTicks, 1)]
    public void Each_percent_of_evictions_that_return_soon_makes_the_cache_tighter(int faults, int away, int tightness)
    {
        Fault(faults, away);
        _regret.Tick();
        Assert.Equal(tightness, _regret.Tightness);
    }

    [Fact]
    public void Scans_get_their_room_back_within_three_caches_of_evictions()
    {
        Fault(10 * PagesPerTick, away: 0);
        for (int tick = 0; tick < 3 * EvictionRegret.TicksPerCache; tick++)
            _regret.Tick();
        Assert.Equal(1, _regret.Tightness);
    }

    [Fact]
    public void Faults_on_the_pages_of_an_earlier_phase_do_not_count_against_neighbors()
    {
        double least = _regret.RefaultChance;
        Fault(1000, away: EvictionRegret.TicksPerCache / 4);
        Assert.Equal(least, _regret.RefaultChance);
        Fault(1000, away: 0);
        Assert.InRange(_regret.RefaultChance / least, 20, 25);
    }

    private void Fault(int times, int away)
    {
        for (int i = 0; i < times; i++)
            _regret.Faulted(away);
    }
}
