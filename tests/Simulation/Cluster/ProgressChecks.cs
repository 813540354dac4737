using Rum.Core;
using Rum.Core.Council;
using Rum.Simulation.Client;

namespace Rum.Simulation.Cluster;

/// <summary>Work gets done, in bounded room and without spinning.</summary>
internal sealed class ProgressChecks(
    World world,
    Truth truth,
    PageLedger ledger,
    RunStory story,
    SimulatedCluster cluster,
    PageChecks pages
)
{
    // More can't be done in a millisecond: it is less than 100 frames.
    public const long SpinRounds = 4_000;

    // A run needs a few thousand.
    private const long PagesMax = 200_000;

    private long _lookedNs = long.MinValue;

    /// <summary>Nothing grows without a limit.</summary>
    public void CheckQueues()
    {
        foreach (SiloMachine machine in cluster.Machines)
            machine.Process?.CheckQueues();
        foreach (SimulatedProcess process in cluster.Processes)
        foreach (QueueLength queue in process.Pages.Queues)
            if (queue.Length > queue.Max)
                throw World.Wrong(
                    $"the page client of {process.Name} has {queue.Length} {queue.Queue}, of at most {queue.Max}"
                );
    }

    /// <summary>Who has nothing to do sleeps.</summary>
    public void CheckSpin()
    {
        if (world.NowNs < _lookedNs + 1_000_000)
        {
            string busy = string.Join(
                ", ",
                cluster
                    .Machines.Where(m => m.NextNs <= world.NowNs + 100)
                    .Select(static m => m.Process!.ToString())
                    .Concat(
                        cluster.Processes.Where(p => p.NextNs <= world.NowNs + 100).Select(static p => p.ToString())
                    )
            );
            throw World.Wrong(
                $"spins: {SpinRounds} rounds within a millisecond, and still there is something to do for {busy}"
            );
        }
        if (ledger.Completed > PagesMax)
            throw World.Wrong($"spins: more than {PagesMax} pages were requested");
        _lookedNs = world.NowNs;
    }

    /// <summary>
    /// After so long without a council pages must have come and gone, if all that had to be known of silos was known.
    /// </summary>
    public void ExpectPages(long forNs)
    {
        ulong view = truth.Machine.ViewDecree;
        bool AllKnow() =>
            cluster.Machines.TrueForAll(m => m.Process?.ViewDecree == view)
            && cluster.Processes.TrueForAll(p =>
                p.ViewDecree == view && p.Budget > 0 && !p.Revoked && p.PausedUntilNs <= world.NowNs
            );
        long before = ledger.Completed;
        if (!AllKnow() || truth.Machine.Council.Count < 3)
            return;
        world.After(forNs, () =>
        {
            if (cluster.IsCalm || !AllKnow())
                return;
            // Who learns must acknowledge writes, and can't before he has heard another silo; only the council can do
            // without him.
            if (
                truth.Machine.View.Shards.Any(static shard =>
                    shard.Replicas.Any(static replica => replica.State == ReplicaState.Learning)
                )
            )
                return;
            story.Count("times without a council that pages didn't notice");
            // Links between clients and silos are cut for less.
            if (
                forNs > 1_200_000_000
                && ledger.Completed == before
                && cluster.Processes.Exists(static p => p.Pages.Outstanding > 0)
            )
                throw World.Wrong(
                    $"without a council no page came or went for {forNs / 1000} us. "
                        + $"{string.Join("; ", cluster.Processes)}; {pages.Shards()}"
                );
        });
    }
}
