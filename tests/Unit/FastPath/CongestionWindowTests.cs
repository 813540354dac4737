using Rum.FastPath.Client;

namespace Rum.Unit.Tests.FastPath;

public sealed class CongestionWindowTests
{
    private const long BaseNs = 30_000,
        RoundNs = 2_000_000;

    [Fact]
    public void Replies_that_wait_for_a_busy_client_do_not_shrink_the_window() =>
        Assert.InRange(SizeAfterLateReplies(pagesLeftInFlight: 0), 128, int.MaxValue);

    [Fact]
    public void A_standing_queue_shrinks_the_window() =>
        Assert.InRange(SizeAfterLateReplies(pagesLeftInFlight: 2), 16, 40);

    [Theory]
    [InlineData(1, 48_000_000)]
    [InlineData(2, 48_000_000)]
    [InlineData(3, 4_000_000_000)]
    public void Only_a_lasting_delay_makes_the_smallest_window_pause_for_seconds(int lateReplies, long gapNs)
    {
        const long LateNs = 50_000_000;
        var window = new CongestionWindow();
        for (int reply = 0; reply < 10 + lateReplies; reply++)
            window.AddSample(reply < 10 ? BaseNs : LateNs);
        for (long nowNs = RoundNs; nowNs < 100 * RoundNs; nowNs += RoundNs)
            window.Lost(nowNs, LateNs, nowNs);

        Assert.Equal(gapNs, window.GapNs);
    }

    [Fact]
    public void A_window_below_one_page_keeps_its_rate_when_the_queue_grows_without_loss()
    {
        var window = new CongestionWindow();
        for (long nowNs = RoundNs; nowNs < 25 * RoundNs; nowNs += RoundNs)
        {
            window.AddSample(RoundNs);
            window.Lost(nowNs, RoundNs, nowNs);
        }
        long gapNs = window.GapNs;

        for (int reply = 0; reply < 3; reply++)
        {
            window.Measured(0, BaseNs, wasOverdue: false, 10 * RoundNs);
            window.AddSample(10 * RoundNs);
        }

        Assert.InRange(window.GapNs, gapNs - 1, gapNs + 1);
    }

    private static int SizeAfterLateReplies(int pagesLeftInFlight)
    {
        var window = new CongestionWindow();
        for (long nowNs = RoundNs; nowNs < 100 * RoundNs; nowNs += RoundNs)
        {
            window.Grant(int.MaxValue, splits: true, onDemand: false, BaseNs, nowNs);
            window.Sent(Math.Max(window.Size - window.InFlight, 0), BaseNs, nowNs);
            window.Measured(nowNs, BaseNs, wasOverdue: false, nowNs + RoundNs);

            window.Delivered(window.InFlight - pagesLeftInFlight);
        }
        return window.Size;
    }
}
