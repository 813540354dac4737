using Rum.Core.Council;
using Rum.Silo.Council;

namespace Rum.Cluster.Tests.Council;

public sealed class CouncilPoolTests
{
    [Fact]
    public async Task The_connections_of_a_burst_close_although_single_requests_go_on()
    {
        CancellationToken stop = TestContext.Current.CancellationToken;
        var time = new ManualTime();
        using var answers = new ManualResetEventSlim();
        using var pool = new CouncilPool(Connect, time);
        Task[] burst = [.. Enumerable.Range(0, 5).Select(_ => AskAsync())];
        answers.Set();
        await Task.WhenAll(burst);
        await AskAsync();
        Assert.Equal(5, pool.Connections);

        time.Now += CouncilPool.SpareMax;
        await Eventually.Async(
            async () =>
            {
                await AskAsync();
                return pool.Connections == 1;
            },
            "one connection is left"
        );
        await AskAsync();

        Task AskAsync() => Assert.ThrowsAsync<CouncilUnreachableException>(() => pool.AskAsync(new Describe(), stop));

        RemoteCouncil Connect()
        {
            answers.Wait(stop);
            throw new CouncilUnreachableException("there is no council");
        }
    }

    private sealed class ManualTime : TimeProvider
    {
        public TimeSpan Now { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Now.Ticks;
    }
}
