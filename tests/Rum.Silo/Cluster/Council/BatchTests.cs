using Microsoft.Extensions.Logging.Abstractions;
using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Council;
using Rum.Silo.Storage;

namespace Rum.Cluster.Tests.Council;

/// <summary>Commands that are decided in one decree.</summary>
public sealed class BatchTests
{
    [Fact]
    public async Task The_leader_learns_of_each_change_of_the_view()
    {
        long nowNs = 1;
        using var leader = new CouncilLeader(
            new MemoryCouncilStore(),
            10_000,
            () => nowNs,
            NullLogger.Instance,
            defect => Assert.Fail(defect.ToString()),
            drive: new SeatDrive(Nonce: 1, Random: static _ => 0)
        );
        await DecideTogetherAsync(Joins(1));
        await DecideTogetherAsync(Joins(2), Joins(3), new Leave(new SiloId(1), new Incarnation(1)));
        Assert.Equal(["join", "join", "join", "leave"], leader.Journal.Entries.Select(static entry => entry.Kind));
        Assert.Single(leader.Journal.Entries.Skip(1).DistinctBy(static entry => entry.Decree));

        async Task DecideTogetherAsync(params Command[] commands)
        {
            Task[] asked =
            [
                .. commands.Select(command =>
                    leader.AskAsync(new CommandRequest(default, command), TestContext.Current.CancellationToken)
                ),
            ];
            for (int turn = 0; turn < 100; turn++, nowNs += 1_000_000)
                leader.Drive();
            await Task.WhenAll(asked).WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken);
        }
    }

    private static Join Joins(ulong silo) =>
        new(new Member(default, "", new Incarnation(silo), $"127.0.0.1:{silo}", "", "", "", "", "", 64 << 20, false));
}
