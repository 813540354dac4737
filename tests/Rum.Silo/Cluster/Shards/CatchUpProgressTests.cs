using System.Collections.Concurrent;
using System.Reflection;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Server;
using Rum.Silo.Council;

namespace Rum.Cluster.Tests.Council;

/// <summary>
/// Writes to reported shards wait for the silo's next view, and the leader marks a silo dead whose control loop shows
/// no progress for ten seconds. So the loop must go round between reports.
/// </summary>
public sealed class CatchUpProgressTests
{
    private const int Shards = 1200;

    [Fact]
    public async Task A_silo_shows_progress_while_it_reports_many_copied_shards()
    {
        var council = new CountingCouncil();
        await MembershipBench.RunAsync(
            council,
            (_, _) => MembershipBench.UntilAsync(() => council.TurnsAtReports.Count == 3, "all are reported"),
            PretendCopiedAsync,
            () => council.Turns++
        );
        Assert.Equal(3, council.TurnsAtReports.Distinct().Count());
    }

    // Real copies finish one by one, so the silo would not reliably find them all in one turn.
    private static Task PretendCopiedAsync(PageServer server)
    {
        (ShardId, uint)[] copied = [.. Enumerable.Range(0, Shards).Select(static it => (new ShardId((ushort)it), 1u))];
        object learner = server.Engines[0].Learner;
        FieldInfo learned = learner.GetType().GetField("_learned", BindingFlags.Instance | BindingFlags.NonPublic)!;
        learned.SetValue(learner, copied);
        return Task.CompletedTask;
    }

    private sealed class CountingCouncil : ICouncil
    {
        public int Turns { get; set; }

        public ConcurrentQueue<int> TurnsAtReports { get; } = new();

        public Task<CouncilAnswer> AskAsync(CouncilRequest request, CancellationToken cancellation)
        {
            if (request is CommandRequest { Command: CaughtUpTogether })
                TurnsAtReports.Enqueue(Turns);
            return Task.FromResult(
                request is CommandRequest ? MembershipBench.Joined : new SiloHeartbeatAnswer(RumError.None, "", 0, 0, 0)
            );
        }
    }
}
