using Rum.Core;
using Rum.FastPath.Client;
using Rum.Pager;

namespace Rum.Stress.Tests;

/// <summary>
/// The silos have freed the memory, since the session is over for them, and the program hasn't heard of it yet.
/// </summary>
public sealed class FreedElsewhereTests
{
    private const int Page = Layout.PageSize;

    public static TheoryDataRow[] Modes => [new(PagerMode.Move), new(PagerMode.Copy)];

    [Theory]
    [MemberData(nameof(Modes))]
    internal void A_flush_of_what_the_silos_refuse_fails(PagerMode mode)
    {
        using PagerFixture rum = new(mode);
        nint at = rum.Map(10 * Page),
            other = rum.Map(10 * Page);
        Native.Store(at, 1);
        rum.Channel.Refuse = PageStatus.Gone;
        Assert.Equal(RumError.SessionExpired, rum.Pager.Flush(at, Page));
        Assert.Equal(RumError.SessionExpired, rum.Pager.Flush(0, 0));
        Assert.Equal(1ul, Native.Load(at));
        // What was acknowledged before went with the rest.
        rum.Channel.Refuse = PageStatus.Ok;
        Assert.Equal(RumError.SessionExpired, rum.Pager.Flush(at, Page));
        Assert.Equal(RumError.None, rum.Pager.Flush(other, Page));
        Assert.Equal(RumError.SessionExpired, rum.Pager.Unmap(at, writeBack: true));
    }

    [Fact]
    public void A_flush_fails_also_where_eviction_was_refused_before()
    {
        using PagerFixture rum = new(PagerMode.Move);
        nint at = rum.Map(1000 * Page);
        rum.Channel.Refuse = PageStatus.Gone;
        for (int page = 0; page < 1000; page++)
            Native.Store(at + page * Page, 1);
        rum.Channel.Refuse = PageStatus.Ok;
        Assert.Equal(RumError.SessionExpired, rum.Pager.Flush(0, 0));
    }
}
