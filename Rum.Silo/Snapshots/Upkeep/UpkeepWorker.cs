using Microsoft.Extensions.Logging;
using Rum.Core;
using Rum.Core.Configuration;
using Rum.Core.Council;
using Rum.Silo.Control;
using Rum.Silo.Council;
using Rum.Silo.Snapshots.Files;
using Rum.Silo.Snapshots.Recovery;

namespace Rum.Silo.Snapshots.Upkeep;

/// <summary>
/// Looks after a silo's finished snapshots: reports where its disk differs from the council's record, and copies what
/// the council assigns to it. It has its own task, so that a long repair delays no new snapshot.
/// </summary>
/// <param name="connect">Opens a channel to one silo, to read its files. It is disposed if it is disposable.</param>
internal sealed partial class UpkeepWorker(
    SnapshotShelf? shelf,
    ICouncil council,
    Membership membership,
    Incarnation incarnation,
    Func<Member, ICouncil> connect,
    ILogger log,
    TimeProvider time
)
{
    private static readonly TimeSpan ErrorPause = TimeSpan.FromSeconds(1);

    private readonly ILogger _log = log;
    private readonly AsyncSignal _news = new(time);
    private readonly PartChecker? _checker = shelf is null ? null : new(shelf);
    private Scrubber? _scrubber;
    private (string Problem, long Timestamp)? _probe;
    private long _rechecked = time.GetTimestamp();
    private long? _shortSince;
    private ReportSnapshotCopies? _unreported;
    private string _repairFailure = "";

    public UpkeepPace Pace { get; init; } = new();

    /// <inheritdoc cref="SnapshotDisk.HasSchedule"/>
    public bool HasSchedule { get; init; }

    /// <summary>Whether the silo takes a snapshot when it stops.</summary>
    public bool SavesOnStop { get; init; }

    private SiloLife Self { get; set; }

    /// <summary>Something about snapshots has changed at the council. Any thread.</summary>
    public void News() => _news.Set();

    public async Task RunAsync(CancellationToken stop)
    {
        if (shelf is not null)
        {
            shelf.Suspects.Changed = News;
            _scrubber = new Scrubber(
                snapshot => shelf.Open(membership.Map!.View, Self.Silo, snapshot),
                shelf.Suspects,
                Pace,
                time
            );
        }
        Task scrubbing = _scrubber?.RunAsync(stop) ?? Task.CompletedTask;
        try
        {
            for (TimeSpan pause = ErrorPause; !scrubbing.IsFaulted; )
            {
                await _news.WaitAsync(pause, stop);
                try
                {
                    pause = await LookAsync(stop);
                }
                catch (Exception e) when (e is CouncilUnreachableException or CouncilRefusedException)
                {
                    // Membership logs why the council does not answer.
                    pause = ErrorPause;
                }
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The silo stops.
        }
        await scrubbing;
    }

    // Returns how long to wait for news before the next look.
    private async Task<TimeSpan> LookAsync(CancellationToken stop)
    {
        if (membership.Map?.View.Members.FirstOrDefault(it => it.Id == membership.Id) is not { } self)
            return ErrorPause;
        Self = new SiloLife(self.Id, incarnation);
        if (_unreported is not null)
            await DecideAsync(_unreported, stop);
        _unreported = null;
        UpkeepAnswer duty = await AskDutyAsync(stop);
        bool configured = HasSchedule || SavesOnStop;
        if (!(configured || duty.InUse || duty.Disk is { Problem.Length: > 0 } or { HasSchedule: true }))
            return configured ? Pace.Look : Timeout.InfiniteTimeSpan;
        ClusterView view = membership.Map.View;
        string problem =
            self.Capacity > 0 && (configured || duty.InUse) ? UpkeepCommand.Shorten(DiskProblem(view)) : "";
        bool reported = await ReportDiskAsync(duty.Disk, new SnapshotDisk(problem, HasSchedule), stop);
        if (await CheckAsync(view, duty.Holdings, stop) || reported)
            return TimeSpan.Zero;
        _shortSince = duty.Repair.Count == 0 ? null : _shortSince ?? time.GetTimestamp();
        if (_shortSince is { } since && (duty.IsUrgent || time.GetElapsedTime(since) >= Pace.Absence))
            return await RepairAsync(view, duty.Repair, stop) ? TimeSpan.Zero : ErrorPause;
        return problem.Length > 0 && shelf is not null ? Pace.Look / 10 : Pace.Look;
    }

    private string DiskProblem(ClusterView view)
    {
        if (shelf is null)
            return DirectoryProbe.NoDirectory;
        if (shelf.Watchdog.IsHung)
            return DiskWatchdog.Reason;
        if (_probe is not ("", long at) || time.GetElapsedTime(at) >= Pace.Look || shelf.Probe.WriteFailure != "")
        {
            string before = _probe?.Problem ?? "";
            _probe = (shelf.Probe.Run(view, Self.Silo), time.GetTimestamp());
            // The disk was fixed, or the probe has the better reason.
            if (before.Length > 0 || _probe.Value.Problem.Length > 0)
                shelf.Probe.WriteFailure = "";
            if (before != _probe.Value.Problem)
                _checker!.Expire();
        }
        return _probe.Value.Problem is { Length: > 0 } problem
            ? problem
            : shelf.Probe.Conflict(view, Self.Silo) ?? shelf.Probe.WriteFailure;
    }

    private async Task<bool> ReportDiskAsync(SnapshotDisk? known, SnapshotDisk disk, CancellationToken stop)
    {
        if (disk == known)
            return false;
        await DecideAsync(new ReportSnapshotDisk(Self, disk), stop);
        if (disk.Problem.Length > 0)
            LogBadDisk(disk.Problem);
        return true;
    }

    // True if the council's record has changed.
    private async Task<bool> CheckAsync(ClusterView view, IReadOnlyList<Holding> holdings, CancellationToken stop)
    {
        ulong[] held = [.. holdings.Select(static it => it.Snapshot)];
        _scrubber?.Follow(held);
        _checker?.Retain(held);
        if (time.GetElapsedTime(_rechecked) >= Pace.Recheck)
        {
            _checker?.Expire();
            _rechecked = time.GetTimestamp();
        }
        bool changed = false;
        foreach (Holding holding in holdings.Reverse())
        {
            Dictionary<ShardId, string> bad = _checker is null
                ? holding.Shards.ToDictionary(static it => it, static _ => DirectoryProbe.NoDirectory)
                : await _checker.CheckAsync(view, Self.Silo, holding, stop);
            foreach (ShardId[] shards in bad.Keys.Except(holding.Bad).Chunk(ReportSnapshotCopies.ShardsMax))
            {
                // The files of a snapshot that has just been deleted are missing too.
                if (!await ReportAsync(holding, shards, bad[shards[0]]))
                    continue;
                LogDamage(holding.Snapshot, shards.Length, bad[shards[0]]);
                _scrubber?.Hurry();
            }
            foreach (ShardId[] shards in holding.Bad.Except(bad.Keys).Chunk(ReportSnapshotCopies.ShardsMax))
                await ReportAsync(holding, shards, "");
        }
        return changed;

        Task<bool> ReportAsync(Holding holding, ShardId[] shards, string damage)
        {
            changed = true;
            return DecideAsync(
                new ReportSnapshotCopies(holding.Snapshot, Self, shards, UpkeepCommand.Shorten(damage)),
                stop
            );
        }
    }

    private async Task<bool> RepairAsync(ClusterView view, IReadOnlyList<DutySource> work, CancellationToken stop)
    {
        // The view may be older than the duty.
        if (work.Select(static it => it.Silos.First).Except(view.Members.Select(static it => it.Id)).Any())
            return false;
        ulong snapshot = work[0].Snapshot;
        try
        {
            using var sources = new JobSources(work, view, Self.Silo, shelf, connect);
            long bytes = await new PartCopier(shelf!, sources, view, Self.Silo).CopyAsync(work, stop);
            _unreported = new ReportSnapshotCopies(
                snapshot,
                Self,
                [.. work.Select(static it => it.Shard)],
                "",
                shelf!.BytesOf(view, snapshot)
            );
            LogRepaired(snapshot, work.Count, ByteSize.Format(bytes));
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The unfinished file is removed if its snapshot is deleted meanwhile, which is no fault of the disk.
            if (e is not (SnapshotFileException or CouncilUnreachableException or FileNotFoundException))
                shelf!.Probe.WriteFailure = $"{shelf.Directory} cannot be written: {e.Message}";
            if (_repairFailure != e.Message)
                LogRepairFailed(snapshot, _repairFailure = e.Message);
            return false;
        }
    }

    private async Task<UpkeepAnswer> AskDutyAsync(CancellationToken stop)
    {
        UpkeepAnswer? all = null;
        do
        {
            CouncilAnswer answer = await council.AskAsync(
                new GetUpkeep(Self.Silo, all?.Holdings[^1].Snapshot ?? 0),
                stop
            );
            UpkeepAnswer page =
                answer as UpkeepAnswer ?? throw new CouncilRefusedException(answer.Error, answer.Message);
            all = all is null ? page : all with { Holdings = [.. all.Holdings, .. page.Holdings], More = page.More };
        } while (all.More);
        return all;
    }

    // False if the snapshot no longer exists.
    private async Task<bool> DecideAsync(Command command, CancellationToken stop)
    {
        CouncilAnswer answer = await council.AskAsync(new CommandRequest(default, command), stop);
        return answer is CommandAnswer { Result.Error: RumError.None or RumError.NotFound } decided
            ? decided.Result.Error == RumError.None
            : throw new CouncilRefusedException(answer.Error, answer.Message);
    }

    [LoggerMessage(374, LogLevel.Error, "this silo cannot save snapshots: {Problem}")]
    private partial void LogBadDisk(string problem);

    [LoggerMessage(375, LogLevel.Error, "snapshot {Snapshot}: this silo's copy of {Shards} shards is bad: {Reason}")]
    private partial void LogDamage(ulong snapshot, int shards, string reason);

    [LoggerMessage(376, LogLevel.Information, "snapshot {Snapshot}: copied {Shards} shards ({Size}) from other silos")]
    private partial void LogRepaired(ulong snapshot, int shards, string size);

    [LoggerMessage(377, LogLevel.Warning, "the repair of snapshot {Snapshot} failed and will be retried: {Reason}")]
    private partial void LogRepairFailed(ulong snapshot, string reason);
}
