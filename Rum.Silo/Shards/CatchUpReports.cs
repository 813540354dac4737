using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Server;
using Rum.Silo.Council;

namespace Rum.Silo.Control;

/// <summary>
/// Reports the shards that a silo has copied. Each report raises their epochs, and writes to them wait until the silo
/// has the new view, so a step is short. Runs within <see cref="Membership"/>'s loop.
/// </summary>
internal sealed class CatchUpReports(ICouncil council, PageServer server, TimeProvider time)
{
    // Every silo and program fetches the view that a report makes.
    private static readonly TimeSpan Gather = TimeSpan.FromMilliseconds(100);

    private readonly HashSet<(ShardId Shard, uint Epoch)> _reported = [];
    private long? _reportedAt;

    /// <summary>Whether the last step left its work for a later one.</summary>
    public bool IsWaiting { get; private set; }

    /// <summary>Reports some shards. True if it did: the view has then changed, and more may be left.</summary>
    public async Task<bool> StepAsync(SiloId silo, CancellationToken stop)
    {
        IsWaiting = server.IsLearning && _reportedAt is { } at && time.GetElapsedTime(at) < Gather;
        if (IsWaiting)
            return false;
        IReadOnlyList<(ShardId, uint)> copied = server.Learned;
        _reported.IntersectWith(copied);
        (ShardId, uint)[] due = [.. copied.Where(it => !_reported.Contains(it)).Take(CaughtUpTogether.ShardsMax)];
        if (due.Length == 0)
            return false;
        Result result = await council.DecideAsync(new CaughtUpTogether(new(silo, server.Incarnation), due), stop);
        (_reportedAt, IsWaiting) = (time.GetTimestamp(), result.Error == RumError.Pending);
        if (IsWaiting)
            return false;
        if (result.Error is not (RumError.None or RumError.StaleView))
            throw new CouncilRefusedException(result.Error, result.Message);
        _reported.UnionWith(due);
        return true;
    }
}
