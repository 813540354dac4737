using Microsoft.Extensions.Logging.Abstractions;
using Rum.Cluster.Tests.Council;
using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Council;
using Rum.Silo.Snapshots;

namespace Rum.Cluster.Tests.Snapshots;

/// <summary>A snapshot begins, and takes its point, while a list without it is on its way to a silo.</summary>
public sealed class LateSnapshotPointTests
{
    private const ulong Cut = 7;

    [Fact]
    public async Task The_silo_keeps_the_point_and_saves_its_part()
    {
        using var directory = new TemporaryDirectory();
        var council = new Play();
        await MembershipBench.RunAsync(council, async (membership, server) =>
        {
            var options = new SnapshotOptions(directory.Path, TimeSpan.Zero, 1);
            var keeper = new SnapshotKeeper(options, council, server, membership, NullLogger.Instance);
            council.BeginSnapshot = () =>
                server.RunAsync(pool =>
                {
                    pool.MarkCut(Cut);
                    keeper.News();
                    return true;
                });
            using var stop = new CancellationTokenSource();
            Task run = keeper.RunAsync(stop.Token);
            await MembershipBench.UntilAsync(() => council.Outcome is not null, "the silo reports on its part");
            await stop.CancelAsync();
            await run;
        });
        Assert.IsType<SavedSnapshot>(council.Outcome);
    }

    private sealed class Play : ICouncil
    {
        private volatile Command? _outcome;
        private bool _hasBegun;

        public Func<Task> BeginSnapshot { private get; set; } = static () => Task.CompletedTask;

        public Command? Outcome => _outcome;

        public async Task<CouncilAnswer> AskAsync(CouncilRequest request, CancellationToken cancellation)
        {
            if (request is ListSnapshots && !_hasBegun)
            {
                _hasBegun = true;
                await BeginSnapshot();
                return new SnapshotsAnswer(RumError.None, "", 1, 1, []);
            }
            if (request is CommandRequest { Command: SavedSnapshot or FailSnapshot } report)
                _outcome ??= report.Command;
            return MembershipBench.AnswerDuringSnapshot(request, Cut, isSaved: false);
        }
    }
}
