using Rum.Core.Configuration;
using Rum.Pager.Jobs;

namespace Rum.Unit.Tests.Pager;

public sealed class StallLimitTests
{
    private const long TickNs = 100_000_000,
        FetchNs = 80_000,
        Pages = 1_000_000,
        HotPages = Pages / 10;

    [Theory, InlineData(0.001), InlineData(0.02)]
    public void Cold_pages_leave_and_the_hot_ones_cost_no_more_than_the_share(double share)
    {
        const int Ticks = 30_000;
        var limit = new StallLimit(share);
        (long local, long faults) = (Pages, 0);
        for (int tick = 1; tick <= Ticks; tick++)
        {
            local -= limit.PagesToEvict(local, faults, faults * FetchNs, tick * TickNs);
            (faults, local) = (faults + Math.Max(HotPages - local, 0), Math.Max(local, HotPages));
        }
        Assert.Equal(HotPages, local);
        Assert.InRange((double)faults * FetchNs / (Ticks * TickNs), share / 2, share);
    }

    [Fact]
    public void Nothing_leaves_while_the_job_waits_more_than_the_share()
    {
        var limit = new StallLimit(0.02);
        for (int tick = 1; tick <= 100; tick++)
            Assert.Equal(0, limit.PagesToEvict(Pages, 0, tick * TickNs * 3 / 100, tick * TickNs));
    }

    [Theory]
    [InlineData("2%", 0.02), InlineData(" 0.5 % ", 0.005), InlineData("50%", 0.5)]
    [
        InlineData("2", null),
        InlineData("0%", null),
        InlineData("51%", null),
        InlineData("NaN%", null),
        InlineData("", null)
    ]
    public void A_share_is_a_percentage(string text, double? expected) =>
        Assert.Equal(expected, JobStall.TryParse(text, out double share) ? share : null);
}
