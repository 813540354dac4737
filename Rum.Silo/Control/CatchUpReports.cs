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
    private static readonly TimeSpan StepMax = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan OlderLevelFor = TimeSpan.FromSeconds(10);

    private readonly HashSet<(ShardId Shard, uint Epoch)> _reported = [];
    private long? _reportedAt,
        _refusedAt;

    /// <summary>Whether the last step left its work for a later one.</summary>
    public bool IsWaiting { get; private set; }

    /// <summary>Reports some shards. True if it did: the view has then changed, and more may be left.</summary>
    public async Task<bool> StepAsync(SiloId silo, CancellationToken stop)
    {
        IsWaiting = server.IsLearning && IsWithin(_reportedAt, Gather);
        if (IsWaiting)
            return false;
        IReadOnlyList<(ShardId, uint)> copied = server.Learned;
        _reported.IntersectWith(copied);
        (ShardId, uint)[] due = [.. copied.Where(it => !_reported.Contains(it)).Take(CaughtUpTogether.ShardsMax)];
        if (due.Length == 0)
            return false;
        if (IsWithin(_refusedAt, OlderLevelFor) || !await TryTogetherAsync(silo, due, stop))
            await ReportSinglyAsync(silo, due, stop);
        return !IsWaiting;
    }

    // False below feature level 3.
    private async Task<bool> TryTogetherAsync(SiloId silo, (ShardId, uint)[] due, CancellationToken stop)
    {
        Result result = await AskAsync(new CaughtUpTogether(new SiloLife(silo, server.Incarnation), due), stop);
        if (result.Error is RumError.Incompatible or RumError.InvalidArgument)
        {
            _refusedAt = time.GetTimestamp();
            return false;
        }
        _reportedAt = time.GetTimestamp();
        IsWaiting = result.Error == RumError.Pending;
        if (!IsWaiting)
            Record(result, due);
        return true;
    }

    private async Task ReportSinglyAsync(SiloId silo, (ShardId, uint)[] due, CancellationToken stop)
    {
        long begun = time.GetTimestamp();
        foreach ((ShardId shard, uint epoch) in due)
        {
            Record(await AskAsync(new CaughtUp(silo, server.Incarnation, shard, epoch), stop), [(shard, epoch)]);
            if (!IsWithin(begun, StepMax))
                return;
        }
    }

    private void Record(Result result, (ShardId, uint)[] shards)
    {
        if (result.Error is not (RumError.None or RumError.StaleView))
            throw new CouncilRefusedException(result.Error, result.Message);
        _reported.UnionWith(shards);
    }

    private async Task<Result> AskAsync(Command command, CancellationToken stop)
    {
        // As carried: an older leader on the Orleans plane would hand CaughtUp to the grains, which never answer it.
        CouncilAnswer answer = await council.AskAsync(new CommandRequest(default, command) { Carried = true }, stop);
        return (answer as CommandAnswer)?.Result ?? new Result(answer.Error, answer.Message, answer.Decree);
    }

    private bool IsWithin(long? since, TimeSpan span) => since is { } at && time.GetElapsedTime(at) < span;
}
