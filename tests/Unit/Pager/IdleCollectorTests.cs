using Rum.Pager.Jobs;

namespace Rum.Unit.Tests.Pager;

public sealed class IdleCollectorTests
{
    [Fact]
    public void Garbage_is_collected_once_and_only_while_no_page_moves()
    {
        const long MinuteNs = 60_000_000_000;
        var collector = new IdleCollector();
        Assert.False(collector.IsDue(0, 1 << 20));
        Assert.True(collector.IsDue(MinuteNs, 1 << 20));
        Assert.False(collector.IsDue(MinuteNs, 1 << 20));
        Assert.True(collector.IsDue(MinuteNs, 2 << 20));
    }
}
