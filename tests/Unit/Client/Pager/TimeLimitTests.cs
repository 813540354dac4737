using Rum.Core;
using Rum.FastPath.Client;
using Rum.Pager.Paging;

namespace Rum.Unit.Tests.Pager;

/// <summary>Work that grows with the data is limited by its progress, and a wait for the program by time.</summary>
public sealed class TimeLimitTests
{
    [Fact]
    public void A_take_over_times_out_only_without_progress()
    {
        using var pager = new ScriptedPager();
        pager.Channel.TakesOver = true;
        var segment = new SegmentHandle(new SegmentId(2), 1, default, default);
        var map = new PagerCommand { Region = new(segment, Layout.PageSize, Layout.PageSize, false, Fresh: false) };
        pager.Engine.OnCommand(map);
        for (int i = 0; i < 5; i++)
        {
            pager.Run(ScriptedPager.FaultTimeoutNs / 2);
            pager.Channel.ProgressNs = pager.Memory.NowNs;
        }
        Assert.True(pager.Engine.HasCommands);
        pager.Run(ScriptedPager.FaultTimeoutNs);
        Assert.Equal(RumError.Timeout, map.Result);
    }

    [Fact]
    public void A_flush_advances_only_when_its_silo_answers()
    {
        using var pager = new ScriptedPager();
        pager.Load(1);
        pager.FirstOf(1)++;
        pager.Call(PagerCommandKind.Flush, 1);
        long sent = pager.Engine.FlushProgress;
        pager.Run(ScriptedPager.FaultTimeoutNs / 2);
        Assert.Equal(sent, pager.Engine.FlushProgress);
        pager.Acknowledge(0);
        Assert.NotEqual(sent, pager.Engine.FlushProgress);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_refresh_admits_no_new_pins_until_it_ends(bool unpins)
    {
        using var pager = new ScriptedPager(readOnly: true);
        pager.Load(1);
        Assert.Equal(RumError.None, pager.Engine.TryPin(pager.AddressOf(1), 1));
        PagerCommand refresh = pager.Call(PagerCommandKind.Refresh, 0, 8);
        Assert.Equal(RumError.Pending, pager.Engine.TryPin(pager.AddressOf(1), 1));
        if (unpins)
            pager.Engine.EndTryPin(pager.AddressOf(1), 1);
        pager.Run(RefreshCommands.PinWaitNs);
        Assert.Equal((unpins ? RumError.None : RumError.SegmentBusy, !unpins), (refresh.Result, pager.IsMapped(1)));
        if (unpins)
            pager.Load(1);
        Assert.Equal(RumError.None, pager.Engine.TryPin(pager.AddressOf(1), 1));
    }
}
