using System.CommandLine;
using Rum.Cli.Commands;
using Rum.Cli.Output;
using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Reporting;
using Rum.Silo.Snapshots.Files;

namespace Rum.Cli.Snapshots;

/// <summary><c>rum snapshot recover</c>.</summary>
internal sealed class RollBackCommand(CommandCouncil council, string? name, CancellationToken stop)
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(100);

    private readonly ByteProgress _progress = new();
    private readonly List<string> _lines = [];
    private readonly Dictionary<(KeyOwner, UInt128), SegmentId> _byName = [];

    public static ExampleCommand Build()
    {
        var segments = new Argument<string[]>("segment")
        {
            Description = "Names, keys or numbers of lost segments (default: all that wait for an operator)",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var name = new Option<string?>("--name")
        {
            Description = "The snapshot's name or number (default: for each segment the newest that is intact)",
            HelpName = "name",
        };
        var command = new ExampleCommand(
            "recover",
            "Return segments that have lost pages to a snapshot on the silos' own disks. This discards newer pages "
                + "that survived, and closes the sessions of programs that have those segments open.",
            "rum snapshot recover",
            "rum snapshot recover orders --name before-upgrade"
        )
        {
            segments,
            name,
        };
        ClusterOptions options = new ClusterOptions().AddTo(command);
        command.SetAction(
            async (parsed, _) =>
            {
                using var stop = new StopSignals();
                using CommandCouncil council = options.OpenCouncil(parsed, stop.Token);
                var run = new RollBackCommand(council, parsed.GetValue(name), stop.Token);
                await SnapshotWork.RunAsync(
                    () => run.RunAsync(parsed.GetValue(segments) ?? [], parsed.GetValue(options.Json)),
                    run._progress,
                    "stopped; a recovery that has begun goes on, and rum status shows it"
                );
            }
        );
        return command;
    }

    private async Task RunAsync(string[] named, bool json)
    {
        try
        {
            foreach (string which in named)
                await RecoverAsync([(await SegmentCommands.FindAsync(council, which)).Info.Id]);
            while (named.Length == 0 && await WaitingAsync() is { Length: > 0 } waiting)
                await RecoverAsync(waiting);
            if (_lines.Count == 0)
                _lines.Add("No segment waits for an operator; nothing was changed.");
        }
        finally
        {
            if (json)
                Report.Json(new DoneReport("recover", string.Join('\n', _lines)), ReportJson.Default.DoneReport);
            else
                Report.Write(_lines);
        }
    }

    private async Task<SegmentId[]> WaitingAsync() =>
        [
            .. (await StatusAsync())
                .Lost.Where(static it => it.State == LossState.WaitsForOperator)
                .Select(static it => it.Id),
        ];

    private async Task RecoverAsync(SegmentId[] segments)
    {
        foreach (SegmentId id in segments)
        {
            SegmentInfo info = (await council.AskAsync<SegmentAnswer>(new ShowSegment(default, id))).Details!.Info;
            _byName[(KeyOwner.Of(id.Value), info.Key)] = id;
        }
        Dictionary<SegmentId, ulong> chosen = await ChooseAsync(segments);
        ulong before = (await StatusAsync()).Recovered is [.., { } last] ? last.Number : 0;
        foreach (SegmentId segment in chosen.Keys)
            await RefuseIfHealthyAsync(segment);
        // A repeat may find the segment recovered.
        foreach ((SegmentId segment, ulong snapshot) in chosen)
            await council.DecideAsync(new RollBack(segment, snapshot), accepted: RumError.InvalidArgument);
        _progress.Begin("recovering; checked", _progress.Done);
        _progress.Add(_progress.Total);
        for (; ; await Task.Delay(LookEvery, stop))
        {
            RecoveryStatus status = RecoveryOf(await council.AskProgressAsync<StatusAnswer>(new Describe()));
            foreach (
                RecoveredSegment back in status.Recovered.Where(it =>
                    it.Number > before && chosen.Remove(Asked(it.Id, it.Key))
                )
            )
            {
                _lines.Add(
                    $"The {await TitleAsync(back.Id)} went back to snapshot {back.Snapshot.Name} of "
                        + $"{Report.LocalTime(back.Snapshot.TimeMs)}."
                );
            }
            if (
                status.Lost.FirstOrDefault(it =>
                    chosen.ContainsKey(Asked(it.Id, it.Key)) && it.State != LossState.Recovering
                ) is
                { } stuck
            )
                throw new IOException(
                    $"{await TitleAsync(stuck.Id)} was not recovered: {stuck.Detail}. See rum status"
                );
            if (chosen.Count == 0 || !status.IsRunning)
                return;
        }
    }

    // A name may return to an earlier segment, and then gets yet another number.
    private SegmentId Asked(SegmentId id, UInt128 key) => _byName.GetValueOrDefault((KeyOwner.Of(id.Value), key), id);

    // Pages that survived are overwritten in place, so the snapshot must be known to be intact first.
    private async Task<Dictionary<SegmentId, ulong>> ChooseAsync(SegmentId[] segments)
    {
        await using var cluster = new ClusterSnapshots(council);
        var chosen = new Dictionary<SegmentId, ulong>();
        string why = "";
        _progress.Begin("checked", 0);
        foreach (SnapshotInfo info in (await cluster.ListAsync(name)).Where(static it => it.Parts.Count > 0))
        {
            try
            {
                using StoredSnapshot snapshot = await cluster.OpenAsync(info, stop);
                foreach (
                    SnapshotSegment saved in snapshot.Header.Segments.Where(it =>
                        segments.Except(chosen.Keys).Contains(Asked(it.Id, it.Key))
                    )
                )
                {
                    SegmentCopy copy = snapshot.Locate(saved);
                    if (copy.IsWhole)
                        await snapshot.CheckAsync(copy, _progress, stop);
                    if (copy.IsWhole)
                        chosen.Add(Asked(saved.Id, saved.Key), info.Id);
                    else if (copy.WhyMissing.Length > 0)
                        SnapshotWork.Warn(why = $"snapshot {info.Name}: {copy.WhyMissing}");
                }
            }
            catch (SnapshotFileException e)
            {
                SnapshotWork.Warn(why = $"snapshot {info.Name}: {e.Message}");
            }
            if (chosen.Count == segments.Length)
                return chosen;
        }
        SegmentId missing = segments.Except(chosen.Keys).First();
        await RefuseIfHealthyAsync(missing);
        string nextStep = name is null ? Advice.ImportOrDelete : "Leave out --name to try the other snapshots";
        throw new IOException(
            $"no snapshot {(name is null ? "" : $"'{name}' ")}on the silos' disks "
                + $"holds {(why.Length > 0 ? "an intact copy" : "all")} of "
                + $"{await TitleAsync(missing)}. Nothing was changed. {nextStep}"
        );
    }

    // The status lists only some lost segments. The council checks for lost pages before it looks up the snapshot, and
    // no snapshot has the number 0, so this request changes nothing.
    private async Task RefuseIfHealthyAsync(SegmentId segment) =>
        await council.DecideAsync(new RollBack(segment, Snapshot: 0), accepted: RumError.NotFound);

    private async Task<string> TitleAsync(SegmentId id)
    {
        SegmentAnswer? found = await council.FindAsync<SegmentAnswer>(new ShowSegment(default, id) { WithTags = true });
        return found?.Details?.Info.Tag?.Title ?? $"{id}";
    }

    private async Task<RecoveryStatus> StatusAsync() =>
        RecoveryOf(await council.AskAsync<StatusAnswer>(new Describe()));

    private static RecoveryStatus RecoveryOf(StatusAnswer answer) =>
        answer.Status.Details.Recovery
        ?? throw new CommandFailedException(ExitCode.Failed, "recovery needs an operator key");
}
