using Microsoft.Extensions.Logging;
using Rum.Core.Council;
using Rum.FastPath.Server;
using Rum.Silo.Council;

namespace Rum.Silo.Control;

/// <summary>
/// Frees the pages that the council tells this silo to drop, in the council's order, and then confirms that. Runs
/// within <see cref="Membership"/>'s loop.
/// </summary>
internal sealed partial class DropWorker(ICouncil council, PageServer server, TimeProvider time, ILogger log)
{
    // The page server takes so many operations at once, beside its other work.
    private const int BatchMax = 64;

    // The pages of a shard that may return are kept until the silo has copied nothing for so long.
    private static readonly TimeSpan s_keepFor = TimeSpan.FromMinutes(2);

    // Invariant: Confirmed <= _executed. A drop is executed only once, because pages may have been stored since.
    private ulong _executed;
    private long? _keptAt;

    /// <summary>The sequence of the last drop that the council knows to be done.</summary>
    public ulong Confirmed { get; private set; }

    /// <summary>Null if there is nothing to drop.</summary>
    public async Task<DropsAnswer?> FetchAsync(SiloLife self, CancellationToken stop) =>
        await council.AskAsync(new GetDrops(self.Silo, self.Incarnation, Confirmed), stop)
            is DropsAnswer { Drops.Count: > 0 } it
            ? it
            : null;

    public async Task ExecuteAsync(IReadOnlyList<Drop> drops)
    {
        foreach (Drop[] batch in drops.Where(drop => drop.Sequence > _executed).Chunk(BatchMax))
        {
            if (Array.Exists(batch, static drop => drop.MayReturn))
                _keptAt = time.GetTimestamp();
            await ExecuteBatchAsync(batch);
            _executed = batch[^1].Sequence;
        }
    }

    public async Task ConfirmAsync(SiloLife self, IReadOnlyList<Drop> drops, CancellationToken stop)
    {
        ulong last = drops[^1].Sequence;
        Core.Invariant.Check(last <= _executed);
        await council.ReportAsync(new Dropped(self.Silo, self.Incarnation, last), stop);
        Confirmed = last;
        LogDropped(log, drops.Count, last);
    }

    public void ExpireKeptPages()
    {
        if (server.IsLearning)
            _keptAt = time.GetTimestamp();
        else if (_keptAt is not { } at || time.GetElapsedTime(at) > s_keepFor)
            server.ForgetKept();
    }

    // Whole segments, and whole shards, may go in any order.
    private async Task ExecuteBatchAsync(Drop[] drops)
    {
        if (Array.TrueForAll(drops, static drop => drop.Freed))
        {
            await server.DropSegmentsAsync(drops);
        }
        else if (Array.TrueForAll(drops, static drop => drop.IsShard))
        {
            foreach (Task dropped in Array.ConvertAll(drops, Execute))
                await dropped;
        }
        else
        {
            foreach (Drop drop in drops)
                await Execute(drop);
        }
    }

    private Task Execute(Drop drop) =>
        drop.IsShard ? server.DropShardAsync(drop.Shard, drop.MayReturn)
        : drop.Freed ? server.DropSegmentAsync(drop.Segment)
        : server.DropPagesAsync(drop.Segment, drop.FirstPage, drop.PageCount);

    [LoggerMessage(212, LogLevel.Debug, "released the memory of {Count} freed segments or extents, up to drop {Last}")]
    private static partial void LogDropped(ILogger log, int count, ulong last);
}
