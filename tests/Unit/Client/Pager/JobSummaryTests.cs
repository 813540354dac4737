using Rum.FastPath.Linux;
using Rum.Pager.Jobs;

namespace Rum.Unit.Tests.Pager;

public sealed class JobSummaryTests
{
    private const long SecondNs = 1_000_000_000;

    [Fact]
    public void The_summary_names_the_peaks_the_waiting_and_both_limits()
    {
        var summary = new JobSummary(
            400 << 20,
            220 << 20,
            12 << 20,
            7_900_000_000,
            11 * SecondNs,
            290 << 20,
            426 << 20
        );
        Assert.Equal(
            """
            Peak memory: 400 MiB in total, 220 MiB remote, 12 MiB unpageable.
            The job ran for 11.0 s, and its threads waited 7.9 s for pages.
            Next time, ask for 290M to halve the waiting, or 426M to need no paging (--mem, MemoryMax).
            """,
            summary.Lines
        );
        Assert.StartsWith("ask for 426M to need no paging", (summary with { HalvingLimitBytes = null }).Advice);
    }

    [Theory]
    [InlineData(0.45, null), InlineData(0.55, 30), InlineData(8.0, 30)]
    public void A_job_is_slow_once_it_has_waited_for_more_than_half_of_30_seconds(double share, int? second) =>
        Assert.Equal(second, FirstSlowSecond(now => now * share));

    [Fact]
    public void Only_the_last_30_seconds_count() => Assert.Equal(56, FirstSlowSecond(now => Math.Max(now - 40, 0)));

    [Fact]
    public void Many_threads_that_waited_for_one_outage_make_no_slow_job() =>
        Assert.Null(FirstSlowSecond(static now => now < 40 ? 0 : 64 * 25));

    [Fact]
    public void A_peak_between_two_thorough_measurements_counts_but_an_exit_is_not_unpageable()
    {
        var peaks = new JobPeaks();
        peaks.Add(pageable: 100, remote: 0, held: 110);
        peaks.Add(pageable: 100, remote: 300);
        peaks.Add(pageable: 0, remote: 0, held: 110);
        Assert.Equal((410, 300, 10), (peaks.Total, peaks.Remote, peaks.Unpageable));
    }

    [Theory, InlineData(10, 14), InlineData(190, 200), InlineData(65_536, 66_048)]
    public void A_limit_has_the_reserve_beside_the_job(long mib, long limitMib) =>
        Assert.Equal(limitMib << 20, FreeMemory.LimitFor(mib << 20));

    private static int? FirstSlowSecond(Func<double, double> waitedSeconds)
    {
        var window = new WaitWindow(0);
        for (long tenth = 1; tenth < 1000; tenth++)
            if (window.Add((long)(waitedSeconds(tenth / 10.0) * SecondNs), tenth * SecondNs / 10))
                return (int)(tenth / 10);
        return null;
    }
}
