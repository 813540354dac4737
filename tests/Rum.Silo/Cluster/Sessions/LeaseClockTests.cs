using Microsoft.Extensions.Logging.Abstractions;
using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Council;
using Rum.Silo.Storage;

namespace Rum.Cluster.Tests.Council;

public sealed class LeaseClockTests
{
    private const int LeaseMs = 3000;
    private const long Millisecond = 1_000_000;

    [Theory]
    [InlineData(0, LeaseMs)]
    [InlineData(LeaseMs - 1, LeaseMs - 100)]
    [InlineData(1000 * LeaseMs, LeaseMs - 100)]
    public async Task A_long_jump_of_the_leaders_clock_takes_only_100_ms_from_a_lease(int jumpMs, int remainingMs)
    {
        long nowNs = 1;
        using var leader = new CouncilLeader(
            new MemoryCouncilStore(),
            LeaseMs,
            () => nowNs,
            NullLogger.Instance,
            static defect => Assert.Fail(defect.ToString()),
            drive: new SeatDrive(Nonce: 1, Random: static _ => 0)
        )
        {
            LeaseGrace = TimeSpan.Zero,
        };
        Run(1000);
        var silo = new Member(default, "", new Incarnation(1), "127.0.0.1:1", "", "", "", "", "", 64 << 20, false);
        await AskAsync(new CommandRequest(default, new Join(silo)));
        await AskAsync(new CommandRequest(default, new OpenSession(1, "", "program", LeaseMs)));

        nowNs += jumpMs * Millisecond;
        Run(remainingMs - 50);
        Assert.Equal(1, await CountSessionsAsync());
        Run(100);
        Assert.Equal(0, await CountSessionsAsync());

        // The leader gets only the turns that it asks for.
        void Run(int milliseconds)
        {
            for (long end = nowNs + (milliseconds * Millisecond); nowNs < end; nowNs += Millisecond)
            {
                for (bool isDue = leader.DriveNs <= nowNs; isDue; )
                    isDue = leader.Drive();
            }
        }

        async Task<CouncilAnswer> AskAsync(CouncilRequest request)
        {
            Task<CouncilAnswer> answer = leader.AskAsync(request, TestContext.Current.CancellationToken);
            Run(10);
            return await answer.WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken);
        }

        async Task<long> CountSessionsAsync() => ((StatusAnswer)await AskAsync(new Describe())).Status.Sessions;
    }
}
