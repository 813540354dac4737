using System.Diagnostics;
using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Council;

namespace Rum.Bench;

/// <summary>Asks a benchmark's cluster for snapshots, and waits for its repairs. For one thread.</summary>
internal sealed partial class ClusterEvents : IDisposable
{
    private const string Name = "rum-bench";
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60),
        LookEvery = TimeSpan.FromMilliseconds(10);

    private readonly BenchCluster _silos;
    private readonly RemoteCouncil _council;

    public ClusterEvents(BenchCluster silos)
    {
        _silos = silos;
        _council = silos.Council(TimeSpan.FromSeconds(10));
    }

    public void Dispose() => _council.Dispose();

    /// <summary>Waits until all silos are up and every shard has its copies in sync.</summary>
    public async Task<ClusterStatus> HealedAsync()
    {
        for (var waited = Stopwatch.StartNew(); ; await Task.Delay(LookEvery))
        {
            try
            {
                if (
                    ((StatusAnswer)await _council.AskAsync(new Describe(), default)).Status
                        is { Incomplete: 0, Learning: 0 } status
                    && status.Members.Count(static member => member.Member.State == MemberState.Up) == _silos.Count
                )
                    return status;
            }
            catch (CouncilUnreachableException)
            {
                // Nobody leads at the moment.
            }
            if (waited.Elapsed > Patience)
                throw new BenchException($"not within {Patience.TotalSeconds} s: all silos up with all copies in sync");
        }
    }

    private static async Task<Result> DecideAsync(RemoteCouncil council, RequestId id, Command command)
    {
        CouncilAnswer answer = await council.AskAsync(new CommandRequest(id, command), default);
        return answer is CommandAnswer { Result: { Error: RumError.None } result }
            ? result
            : throw new BenchException($"the council refused: {answer}");
    }
}
