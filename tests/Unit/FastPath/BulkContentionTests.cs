using Rum.FastPath.Server;

namespace Rum.Unit.FastPath;

public sealed class BulkContentionTests
{
    private const long Ms = 1_000_000;

    [Theory]
    [InlineData(64, 100_000, true)]
    [InlineData(64, 1_000, false)]
    [InlineData(3, 100_000, false)]
    public void A_page_thread_stops_spinning_only_for_long_runs_on_a_CPU_that_others_want(
        int pagesPerPoll,
        long yieldNs,
        bool isOn
    )
    {
        var bulk = new BulkContention();
        for (int poll = 1; poll <= 20; poll++)
            bulk.Polled(poll * pagesPerPoll);
        bulk.Yielded(yieldNs, Ms);

        Assert.Equal(isOn, bulk.IsOn(2 * Ms));
        Assert.False(bulk.IsOn(20 * Ms));
    }

    [Fact]
    public void It_spins_again_when_single_faults_follow_a_scan()
    {
        var bulk = new BulkContention();
        bulk.Polled(1000);
        bulk.Polled(2000);
        bulk.Yielded(100_000, 0);
        Assert.True(bulk.IsOn(Ms));

        for (int poll = 1; poll <= 10; poll++)
            bulk.Polled(2000 + poll);
        Assert.False(bulk.IsOn(Ms));
    }
}
