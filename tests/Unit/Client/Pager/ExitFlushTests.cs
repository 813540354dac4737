using Rum.Pager.Session;

namespace Rum.Unit.Tests.Pager;

/// <summary>Each look at the progress is a tick, so nothing here depends on the clock.</summary>
public sealed class ExitFlushTests
{
    [Fact]
    public void A_flush_is_awaited_for_as_long_as_it_advances()
    {
        Action finish = null!;
        int ticks = 0;
        var exit = new ExitFlush(Progress, TimeSpan.Zero);
        exit.Add("slow", work => finish = work, static () => { });
        Assert.Empty(exit.Run());

        long Progress()
        {
            if (++ticks == 1000)
                finish();
            return ticks / 10;
        }
    }

    [Fact]
    public void Without_a_timeout_a_stall_is_reported_once_and_the_wait_goes_on()
    {
        Action finish = null!;
        int ticks = 0,
            stalls = 0;
        var exit = new ExitFlush(Progress, TimeSpan.Zero, () => stalls++);
        exit.Add("stalled", work => finish = work, static () => { });
        Assert.Empty(exit.Run());
        Assert.Equal(1, stalls);

        long Progress()
        {
            if (++ticks == 1000)
                finish();
            return 0;
        }
    }

    [Fact]
    public void Stalled_and_failed_flushes_are_reported_and_do_not_stop_the_others()
    {
        var exit = new ExitFlush(static () => 0, TimeSpan.Zero);
        exit.Add("stalled", static _ => { }, static () => { });
        exit.Add("failed", static work => work(), static () => throw new IOException("full"));
        exit.Add("sound", static work => work(), static () => { });
        Assert.Matches("^rum: stalled .*acknowledged nothing.*\nrum: failed .*: full$", string.Join('\n', exit.Run()));
    }
}
