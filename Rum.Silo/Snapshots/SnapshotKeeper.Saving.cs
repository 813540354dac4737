using Rum.Core;
using Rum.Core.Configuration;
using Rum.Core.Council;
using Rum.Core.Snapshots;
using Rum.FastPath.Server;
using Rum.Silo.Council;
using Rum.Silo.Snapshots.Files;

namespace Rum.Silo.Snapshots;

/// <content>The own part: from the tables that were marked to a file.</content>
internal sealed partial class SnapshotKeeper
{
    // How the last own part ended, by its cut: the council may have to be told again.
    private (ulong Cut, SavedSnapshot? Saved, string Failure) _part;

    // The last cut whose part failed because of the disk, and whether the council knows.
    private (ulong Cut, bool Reported) _diskFailure;

    // What this process has saved so far, and under which generation's file names.
    private (uint Generation, PartSaver? Saver) _saved;

    internal static CouncilAnswer NotReady { get; } = new(RumError.Unavailable, "the silo has not joined yet", 0, 0);

    /// <summary>Answers a request for bytes of one of this silo's files. Any thread.</summary>
    internal CouncilAnswer ReadFile(ReadSnapshotFile request) =>
        Shelf is null ? new CouncilAnswer(RumError.NotFound, "it runs without a snapshot directory", 0, 0)
        : membership.Map is { } map ? Shelf.Read(map.View, request)
        : NotReady;

    private async Task SaveAsync(SnapshotInfo snapshot, ClusterView view, CancellationToken stop)
    {
        if (_part.Cut != snapshot.Cut)
        {
            (SavedSnapshot? written, string failure) =
                Shelf is null ? FailDisk(snapshot, DirectoryProbe.NoDirectory)
                : await server.CutAsync() != snapshot.Cut ? (null, "it no longer holds the snapshot point")
                : await WriteAsync(snapshot, view, Shelf.Directory, stop);
            await server.EndCutAsync(snapshot.Cut);
            _part = (snapshot.Cut, written, failure);
            if (written is null)
                LogFailed(snapshot.Name, failure);
        }
        if (_part.Saved is { } saved)
        {
            Result told = await council.DecideAsync(saved, stop);
            if (told.Error == RumError.None)
                return;
            LogFailed(snapshot.Name, told.Message);
            _part = (snapshot.Cut, null, told.Message);
        }
        if (_diskFailure.Cut == snapshot.Cut && await ReportDiskFailureAsync(snapshot, stop))
            return;
        await council.DecideAsync(
            new FailSnapshot(
                snapshot.Id,
                $"silo {view.Members.FirstOrDefault(member => member.Id == membership.Id)?.Name}: {_part.Failure}"
            ),
            stop
        );
    }

    private (SavedSnapshot? Written, string Failure) FailDisk(SnapshotInfo snapshot, string failure)
    {
        _diskFailure = (snapshot.Cut, false);
        Shelf?.Probe.WriteFailure = failure;
        return (null, failure);
    }

    private async Task<bool> ReportDiskFailureAsync(SnapshotInfo snapshot, CancellationToken stop)
    {
        var self = new SiloLife(membership.Id, server.Incarnation);
        // The task that normally reports on the disk may hang in it too.
        if (!_diskFailure.Reported && Shelf is { Watchdog.IsHung: true })
            await council.DecideAsync(
                new ReportSnapshotDisk(self, new(DiskWatchdog.Reason, options.Every > TimeSpan.Zero)),
                stop
            );
        var failure = new FailSnapshotPart(snapshot.Id, self, UpkeepCommand.Shorten(_part.Failure));
        return _diskFailure.Reported =
            _diskFailure.Reported || await council.DecideAsync(failure, stop) is { Error: RumError.None };
    }

    private async Task<(SavedSnapshot? Written, string Failure)> WriteAsync(
        SnapshotInfo snapshot,
        ClusterView view,
        string directory,
        CancellationToken stop
    )
    {
        CouncilAnswer asked = await council.AskAsync(new GetSnapshotExtras(snapshot.Id), stop);
        if (asked is not SnapshotExtrasAnswer extras)
            return (null, asked.Message);
        if (_saved.Generation != view.Generation || extras.IsFull)
            _saved = (view.Generation, null);
        PartSaver saver = _saved.Saver ??= new PartSaver(Shelf!);

        // With a known list, the only answer has just the shards.
        var fetched = new List<SnapshotSegment>();
        IReadOnlyList<SnapshotSegment> segments = saver.SegmentsSince(extras.SameSegmentsSince) ?? fetched;
        SnapshotDutyAnswer duty;
        do
        {
            CouncilAnswer answer = await council.AskAsync(
                new GetSnapshotDuty(snapshot.Id, membership.Id, segments.Count == 0 ? default : segments[^1].Id),
                stop
            );
            if (answer is not SnapshotDutyAnswer part)
                return (null, answer.Message);
            duty = part;
            fetched.AddRange(duty.Segments);
            Invariant.Check(fetched.Count == 0 || ReferenceEquals(segments, fetched));
        } while (duty.More);

        var header = new SnapshotHeader(
            view.ClusterId,
            snapshot.Id,
            snapshot.Name,
            snapshot.TimeMs,
            snapshot.Cut,
            view.Members.First(member => member.Id == membership.Id).Name,
            view.RingShards,
            segments,
            duty.Shards,
            duty.Lost,
            view.FrameGeneration
        )
        {
            Extras = new(extras.Unsaved, extras.Tenants),
        };

        string path = SnapshotFiles.PathOf(directory, view, snapshot.Id);
        try
        {
            return await OnDiskAsync(
                async () =>
                    Shelf!.Probe.Conflict(view, membership.Id) is { } conflict
                        ? FailDisk(snapshot, conflict)
                        : await WriteAsync(saver, path, header, snapshot, stop),
                stop
            );
        }
        catch (Exception e) when (e is (IOException or UnauthorizedAccessException) and not CouncilUnreachableException)
        {
            return FailDisk(snapshot, $"{path} cannot be written: {e.Message}");
        }
    }

    private async Task<(SavedSnapshot? Written, string Failure)> WriteAsync(
        PartSaver saver,
        string path,
        SnapshotHeader header,
        SnapshotInfo snapshot,
        CancellationToken stop
    )
    {
        long now = _time.GetUtcNow().ToUnixTimeMilliseconds();
        var reader = new CutReader(server, snapshot.Cut);
        if (await saver.SaveAsync(path, header, reader, now, stop) is not (long pages, long bytes, bool repeats))
            return (null, "it ran out of memory for the pages that programs wrote while it was saving");
        Shelf!.Probe.WriteFailure = "";
        LogSaved(snapshot.Name, pages, ByteSize.Format(bytes), path);
        if (!repeats)
            Saved?.Invoke(path);
        return (new SavedSnapshot(snapshot.Id, membership.Id, server.Incarnation, pages, bytes), "");
    }

    private async Task TidyAsync(ClusterView view, IReadOnlyList<SnapshotInfo> all, CancellationToken stop)
    {
        try
        {
            if (Shelf is not null)
                await OnDiskAsync(() => Task.FromResult(Tidy(Shelf)), stop);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // What can't be removed here must not keep the others from their snapshots.
            Troubled(e.Message);
        }

        bool Tidy(SnapshotShelf shelf)
        {
            if (shelf.Probe.Conflict(view, membership.Id) is not null)
                return false;
            foreach (string path in shelf.Leftovers(view, all))
            {
                shelf.Disk.Delete(path);
                shelf.Watchdog.Progress();
                LogRemoved(path);
            }
            return true;
        }
    }
}
