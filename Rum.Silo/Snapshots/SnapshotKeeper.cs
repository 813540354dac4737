using System.Globalization;
using Microsoft.Extensions.Logging;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Server;
using Rum.Silo.Control;
using Rum.Silo.Council;
using Rum.Silo.Snapshots.Files;

namespace Rum.Silo.Snapshots;

/// <summary>What a silo does about snapshots.</summary>
/// <param name="Directory">Where its files are, null for nowhere: then nothing that it alone stores can be
/// saved.</param>
/// <param name="Every">How often the cluster makes one while this silo leads the council; zero: only when
/// asked.</param>
/// <param name="Keep">How many of those are kept.</param>
internal sealed record SnapshotOptions(string? Directory, TimeSpan Every, int Keep);

/// <summary>
/// A silo's part in snapshots: where it leads the council it leads all silos to the cut and orders those that are due;
/// everywhere it writes the own part and removes files of snapshots that are no more. Works from what the council knows
/// alone, so whoever comes next goes on. One task.
/// </summary>
/// <param name="options">What it does.</param>
/// <param name="council">The council.</param>
/// <param name="server">Whose pages it saves.</param>
/// <param name="membership">Its place in the cluster.</param>
/// <param name="log">Where it logs.</param>
/// <param name="drive">For a host that gives it time and turns itself; null: the system does.</param>
internal sealed partial class SnapshotKeeper(
    SnapshotOptions options,
    ICouncil council,
    PageServer server,
    Membership membership,
    ILogger log,
    SnapshotDrive? drive = null
)
{
    /// <summary>The names of scheduled snapshots start with this.</summary>
    public const string AutoPrefix = SnapshotText.AutoPrefix;

    /// <summary>The names of snapshots that a stopping silo requests start with this.</summary>
    internal const string StopPrefix = "stop-";

    private const string NameTime = "yyyyMMdd-HHmmss";

    private static readonly TimeSpan BusyPause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan IdlePause = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan TroublePause = TimeSpan.FromSeconds(1);

    private readonly ILogger _log = log;
    private readonly TimeProvider _time = drive?.Time ?? TimeProvider.System;
    private readonly AsyncSignal _news = new(drive?.Time ?? TimeProvider.System);
    private string _trouble = "";

    /// <summary>Its directory; null if it has none.</summary>
    internal SnapshotShelf? Shelf { get; } =
        options.Directory is null
            ? null
            : new SnapshotShelf(
                drive?.Disk ?? LocalDisk.Instance,
                options.Directory,
                drive?.Time ?? TimeProvider.System
            );

    /// <summary>Told the path of each file that is whole, unless it only repeats an earlier one.</summary>
    public Action<string>? Saved { get; init; }

    /// <summary>Something about snapshots has changed at the council. Any thread.</summary>
    public void News() => _news.Set();

    /// <summary>Works until stopped.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            TimeSpan pause = TroublePause;
            try
            {
                pause = await LookAsync(stop);
            }
            catch (Exception e) when (e is CouncilUnreachableException or CouncilRefusedException)
            {
                // The council is asked again; it says itself what is wrong with it.
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                Troubled(e.Message);
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                return;
            }
            try
            {
                await _news.WaitAsync(pause, stop);
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }
    }

    /// <summary>
    /// Takes a snapshot and waits for its end; false if it failed. A snapshot that is under way serves instead if its
    /// snapshot point is still to come, or if another stopping silo requested it: that silo will not wait for a second.
    /// </summary>
    public Task<bool> MakeAsync(string name, CancellationToken patience) => MakeAsync(name, 0, patience);

    /// <summary>The same, where no snapshot with a number below <paramref name="lowest"/> serves.</summary>
    internal async Task<bool> MakeAsync(string name, ulong lowest, CancellationToken patience)
    {
        ulong passed = (await ListAsync(patience)).LastOrDefault(static it => !IsUsable(it))?.Id ?? 0;
        var begin = new BeginSnapshot(name, _time.GetUtcNow().ToUnixTimeMilliseconds());
        for (; ; await Task.Delay(BusyPause, _time, patience))
        {
            SnapshotInfo[] later = [.. (await ListAsync(patience)).Where(it => it.Id > passed && it.Id >= lowest)];
            // Another stopping silo may have saved its part and left already.
            if (
                later.Any(static it =>
                    it.State == SnapshotState.Complete && (!it.IsIncomplete || it.Parts.All(static part => part.Saved))
                )
            )
                return true;
            if (later.Any(static it => it.State is SnapshotState.Complete or SnapshotState.Failed))
                return false;
            if (
                later.Length == 0
                && (await council.DecideAsync(begin, patience)).Error is not (RumError.None or RumError.Pending)
            )
                return false;
        }

        static bool IsUsable(SnapshotInfo it) =>
            it.State == SnapshotState.Cutting
            || (it.State == SnapshotState.Saving && IsNamedBySilo(it.Name, StopPrefix));
    }

    // Returns how long to wait for news before the next look.
    private async Task<TimeSpan> LookAsync(CancellationToken stop)
    {
        if (membership.Map is not { } map)
            return BusyPause;
        // Before the list: a later snapshot point may belong to a snapshot that the list does not have yet.
        ulong kept = await server.CutAsync();
        IReadOnlyList<SnapshotInfo> all = await ListAsync(stop);
        // A council that was recovered a moment ago lists what the view that is known here knows nothing of.
        if (
            await council.AskAsync(new GetView(map.View.Decree), stop) is ViewAnswer { View: { } newer }
            && newer.Generation != map.View.Generation
        )
            return BusyPause;
        await TidyAsync(map.View, all, stop);
        bool busy = false;
        foreach (SnapshotInfo snapshot in all)
        {
            if (snapshot.State == SnapshotState.Cutting)
            {
                busy = true;
                if (await CoordinatesAsync(stop))
                    await CutAsync(snapshot, stop);
            }
            else if (snapshot.State == SnapshotState.Saving)
            {
                busy = true;
                if (snapshot.Parts.FirstOrDefault(part => part.Silo == membership.Id && !part.Saved) is not null)
                    await SaveAsync(snapshot, map.View, stop);
            }
        }
        if (busy)
            return BusyPause;
        // A cut whose snapshot came to nothing, or in which this silo has no part. While one is being made the new one
        // replaces it.
        if (kept != 0)
            await server.EndCutAsync(kept);
        if (council.LeadsHere)
            await RetireAsync(all, stop);

        if (options.Every <= TimeSpan.Zero)
            return Shelf?.HasPins == true ? IdlePause : Timeout.InfiniteTimeSpan;
        return Min(council.LeadsHere ? await ScheduleAsync(all, stop) : options.Every, IdlePause);
    }

    // Deletes the scheduled snapshots, and those of stops, beyond the newest of each kind, unless one holds
    // the last good copy of a segment.
    private async Task RetireAsync(IReadOnlyList<SnapshotInfo> all, CancellationToken stop)
    {
        SnapshotInfo[] old = [.. Beyond(StopPrefix), .. options.Every > TimeSpan.Zero ? Beyond(AutoPrefix) : []];
        if (old.Length == 0 || await council.AskAsync(new GetRetention(), stop) is not RetentionAnswer retention)
            return;
        foreach (SnapshotInfo snapshot in old.Where(it => !retention.Kept.Contains(it.Id)))
            await council.DecideAsync(new DeleteSnapshot(snapshot.Id), stop);

        IEnumerable<SnapshotInfo> Beyond(string prefix) =>
            all.Where(it => it.State == SnapshotState.Complete && IsNamedBySilo(it.Name, prefix))
                .SkipLast(options.Keep);
    }

    // The prefix and a date: an operator's "stop-before-move" is not one of them.
    private static bool IsNamedBySilo(string name, string prefix) =>
        name.StartsWith(prefix, StringComparison.Ordinal)
        && name.Length >= prefix.Length + NameTime.Length
        && DateTime.TryParseExact(name.AsSpan(prefix.Length, NameTime.Length), NameTime, null, default, out _);

    // Returns how long it is until the next one is due.
    private async Task<TimeSpan> ScheduleAsync(IReadOnlyList<SnapshotInfo> all, CancellationToken stop)
    {
        DateTimeOffset now = _time.GetUtcNow();
        long nowMs = now.ToUnixTimeMilliseconds();
        // One from the future was dated by a clock that was wrong, as this one may be: it says nothing.
        if (all.Count > 0 && nowMs >= all[^1].TimeMs && nowMs - all[^1].TimeMs < options.Every.TotalMilliseconds)
            return options.Every - TimeSpan.FromMilliseconds(nowMs - all[^1].TimeMs);
        // A snapshot would lack the segments that are being loaded, and compete for the disks.
        if (await council.AskAsync(new Describe(), stop) is StatusAnswer { Status.Details.Recovery.Percent: >= 0 })
            return TroublePause;
        string name = AutoPrefix + now.ToString(NameTime, CultureInfo.InvariantCulture);
        Result begun = await council.DecideAsync(new BeginSnapshot(name, nowMs), stop);
        if (begun.Error is RumError.None or RumError.Pending)
            return BusyPause;
        Troubled(begun.Message);
        return options.Every;
    }

    private async Task<IReadOnlyList<SnapshotInfo>> ListAsync(CancellationToken stop)
    {
        CouncilAnswer answer = await council.AskAsync(new ListSnapshots(), stop);
        return answer is SnapshotsAnswer list
            ? list.Snapshots
            : throw new CouncilRefusedException(answer.Error, answer.Message);
    }

    // Met again at each look.
    private void Troubled(string trouble)
    {
        if (trouble == _trouble)
            return;
        _trouble = trouble;
        LogTrouble(trouble);
    }

    // What takes long with silos doesn't hold up whoever carries this task.
    private Task<T> AsideAsync<T>(Func<Task<T>> work, CancellationToken stop) =>
        drive is null ? Task.Run(work, stop) : work();

    private Task<T> OnDiskAsync<T>(Func<Task<T>> work, CancellationToken stop) =>
        drive is null ? Shelf!.Watchdog.RunAsync(work, stop) : work();

    private long NowNs => (long)_time.GetElapsedTime(0).TotalNanoseconds;

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    [LoggerMessage(300, LogLevel.Warning, "snapshots: {Trouble}")]
    private partial void LogTrouble(string trouble);

    [LoggerMessage(
        301,
        LogLevel.Information,
        "snapshot {Name}: took the snapshot point; write acknowledgements were held for {Ms:0.0} ms, attempt {Try}"
    )]
    private partial void LogCut(string name, double ms, int @try);

    [LoggerMessage(302, LogLevel.Information, "snapshot {Name}: saved {Pages} pages ({Size}) in {Path}")]
    private partial void LogSaved(string name, long pages, string size, string path);

    [LoggerMessage(303, LogLevel.Warning, "snapshot {Name} failed: {Reason}")]
    private partial void LogFailed(string name, string reason);

    [LoggerMessage(304, LogLevel.Information, "removed {Path}: no snapshot needs it")]
    private partial void LogRemoved(string path);
}
