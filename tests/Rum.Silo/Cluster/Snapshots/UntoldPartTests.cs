using Microsoft.Extensions.Logging.Abstractions;
using Rum.Cluster.Tests.Council;
using Rum.Core.Council;
using Rum.Silo.Council;
using Rum.Silo.Snapshots;

namespace Rum.Cluster.Tests.Snapshots;

/// <summary>
/// A silo has saved its part of a snapshot, and the council doesn't answer: its disk is full, or its leader has just
/// ended.
/// </summary>
public sealed class UntoldPartTests
{
    private const ulong Cut = 7;

    [Fact]
    public async Task What_is_saved_is_not_written_once_more_to_say_so()
    {
        using var directory = new TemporaryDirectory();
        var council = new Play(directory.Path);
        await MembershipBench.RunAsync(
            council,
            async (membership, server) =>
            {
                var keeper = new SnapshotKeeper(
                    new SnapshotOptions(directory.Path, TimeSpan.Zero, 1),
                    council,
                    server,
                    membership,
                    NullLogger.Instance
                );
                using var stop = new CancellationTokenSource();
                Task run = keeper.RunAsync(stop.Token);
                await MembershipBench.UntilAsync(() => council.Found.Length > 0, "the council is told again");
                await stop.CancelAsync();
                await run;
            },
            static server =>
                server.RunAsync(static pool =>
                {
                    pool.MarkCut(Cut);
                    return true;
                })
        );
        Assert.Equal(Play.Mark, council.Found);
    }

    /// <summary>A council that can't take at first what it is told, and marks the file of which it was told.</summary>
    private sealed class Play(string directory) : ICouncil
    {
        public const string Mark = "the same file";

        private volatile string _found = "";
        private bool _told;

        /// <summary>What the file holds when the council is told again.</summary>
        public string Found => _found;

        public Task<CouncilAnswer> AskAsync(CouncilRequest request, CancellationToken cancellation)
        {
            if (request is CommandRequest { Command: SavedSnapshot })
                Take(Assert.Single(Directory.GetFiles(directory)));
            return Task.FromResult(MembershipBench.AnswerDuringSnapshot(request, Cut, isSaved: _found.Length > 0));
        }

        private void Take(string file)
        {
            if (_told)
            {
                _found = File.ReadAllText(file);
                return;
            }
            _told = true;
            File.WriteAllText(file, Mark);
            throw new CouncilUnreachableException("no answer");
        }
    }
}
