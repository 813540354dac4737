using Rum.Pager.Jobs;

namespace Rum.Unit.Tests.Pager;

public sealed class GarbageScheduleTests
{
    private const long SecondNs = 1_000_000_000;

    [Fact]
    public void A_little_garbage_is_left()
    {
        var schedule = new GarbageSchedule();
        Assert.True(schedule.IsDue(1 << 20, SecondNs));
        Assert.False(schedule.IsDue((1 << 20) + (100 << 10), 60 * SecondNs));
    }

    [Fact]
    public void Collections_do_not_follow_each_other_closely()
    {
        var schedule = new GarbageSchedule();
        Assert.True(schedule.IsDue(1 << 20, SecondNs));
        Assert.False(schedule.IsDue(2 << 20, SecondNs + SecondNs / 10));
        Assert.True(schedule.IsDue(2 << 20, 2 * SecondNs));
    }
}
