using System.CommandLine;
using Rum.Cli.Commands;
using Rum.Cli.Output;
using Rum.Core;
using Rum.Core.Configuration;
using Rum.Core.Council;
using Rum.Silo.Reporting;
using Command = System.CommandLine.Command;

namespace Rum.Cli.Snapshots;

/// <summary><c>rum snapshot</c>.</summary>
internal static class SnapshotCommands
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(200);

    public static Command Build() =>
        new("snapshot", "Save named segments to the silos' disks, back them up and restore them")
        {
            BuildCreate(),
            SnapshotListing.Build(),
            BuildDelete(),
            VerifyCommand.Build(),
            RollBackCommand.Build(),
            ExportCommand.Build(),
            RestoreCommand.BuildImport(),
            RestoreCommand.BuildRestore(),
        };

    private static ExampleCommand BuildCreate()
    {
        var name = new Argument<string>("name")
        {
            Description = "The snapshot's name (default: its number)",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var full = new Option<bool>("--full") { Description = "Write every page, and depend on no earlier file" };
        var command = new ExampleCommand(
            "create",
            "Take a snapshot of all named segments while programs keep running",
            "rum snapshot create",
            "rum snapshot create before-upgrade --machines machines.csv"
        )
        {
            name,
            full,
        };
        ClusterOptions options = new ClusterOptions().AddTo(command);
        command.SetAction(
            async (parsed, cancellation) =>
            {
                using CommandCouncil council = options.OpenCouncil(parsed, cancellation);
                long time = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
                string wanted = parsed.GetValue(name) ?? "";
                await council.DecideAsync(
                    parsed.GetValue(full) ? new BeginFullSnapshot(wanted, time) : new BeginSnapshot(wanted, time)
                );
                SnapshotInfo made = await FollowAsync(council, time, cancellation);
                if (parsed.GetValue(options.Json))
                    Report.Json(ReportMapper.Report(made), ReportJson.Default.SnapshotReport);
                made = made with { Reason = await new NameLookup(council.AskAnyAsync).AddToAsync(made.Reason) };
                if (made.State == SnapshotState.Failed)
                    throw new CommandFailedException(ExitCode.Failed, $"snapshot {made.Name} failed: {made.Reason}");
                if (made.IsIncomplete)
                    throw new CommandFailedException(
                        ExitCode.Failed,
                        $"snapshot {made.Name} is incomplete: it {made.Reason}. It holds the other segments"
                    );
                foreach (SnapshotPart part in made.Parts.Where(static it => !it.Saved))
                    SnapshotWork.Warn($"silo {part.Name} could not save its copies; rum status says why");
                int savers = made.Parts.Count(static it => it.Saved);
                if (parsed.GetValue(options.Json))
                    return;
                SnapshotReport report = ReportMapper.Report(made);
                Console.WriteLine(
                    $"Snapshot {made.Name} is complete: "
                        + $"{Plural.Of(report.Segments, "named segment")} "
                        + $"({ByteSize.Format(report.SegmentBytes)}), {ByteSize.Format(report.StoredBytes)} written "
                        + $"by {Plural.Of(savers, "silo")}."
                );
                if (made.Reason.Length > 0 || made.LostShards > 0)
                    Console.WriteLine(
                        $"It {(made.Reason.Length > 0 ? made.Reason : $"lacks {made.LostShards} lost shards")}."
                    );
            }
        );
        return command;
    }

    private static async Task<SnapshotInfo> FollowAsync(
        CommandCouncil council,
        long time,
        CancellationToken cancellation
    )
    {
        string said = "";
        while (true)
        {
            SnapshotsAnswer listed = await council.AskProgressAsync<SnapshotsAnswer>(new ListSnapshots());
            SnapshotInfo? snapshot = listed.Snapshots.FirstOrDefault(s => s.TimeMs == time);
            if (snapshot is null)
                throw new CommandFailedException(ExitCode.Failed, "the snapshot was deleted before it was complete");
            if (snapshot.State is SnapshotState.Complete or SnapshotState.Failed)
                return snapshot;
            string now =
                snapshot.State == SnapshotState.Cutting
                    ? $"snapshot {snapshot.Name}: waiting for a snapshot point on all silos"
                    : $"snapshot {snapshot.Name}: "
                        + $"saved by {snapshot.Parts.Count(static part => part.Saved)} of {snapshot.Parts.Count} silos";
            if (now != said)
                Console.Error.WriteLine(said = now);
            await Task.Delay(LookEvery, cancellation);
        }
    }

    private static ExampleCommand BuildDelete()
    {
        var which = new Argument<string>("snapshot") { Description = "The snapshot's name or number" };
        var force = new Option<bool>("--force")
        {
            Description = "Delete it even if it is the last good copy of a lost segment",
        };
        var command = new ExampleCommand(
            "delete",
            "Delete a snapshot, or cancel one that is under way. The silos remove the files that no other one needs",
            "rum snapshot delete before-upgrade"
        )
        {
            which,
            force,
        };
        ClusterOptions options = new ClusterOptions().AddTo(command);
        command.SetAction(
            async (parsed, cancellation) =>
            {
                using CommandCouncil council = options.OpenCouncil(parsed, cancellation);
                string wanted = parsed.GetRequiredValue(which);
                IReadOnlyList<SnapshotInfo> all = (
                    await council.AskAsync<SnapshotsAnswer>(new ListSnapshots())
                ).Snapshots;
                SnapshotInfo snapshot = all.FirstOrDefault(s => s.Name == wanted)
                    ?? all.FirstOrDefault(s => $"{s.Id}" == wanted)
                    ?? throw new CommandFailedException(
                        ExitCode.Failed,
                        $"there is no snapshot {wanted}; rum snapshot list shows those that there are"
                    );
                if (!parsed.GetValue(force) && await IsLastCopyAsync(council, snapshot.Id))
                {
                    throw new CommandFailedException(
                        ExitCode.Failed,
                        $"snapshot {snapshot.Name} holds the last good copy of a segment that has lost pages. "
                            + "Recover or delete that segment first (see rum status), or pass --force. "
                            + "Nothing was changed"
                    );
                }
                await council.DecideAsync(new DeleteSnapshot(snapshot.Id), accepted: RumError.NotFound);
                if (parsed.GetValue(options.Json))
                    Report.Json(new DoneReport("delete", $"snapshot {snapshot.Name}"), ReportJson.Default.DoneReport);
                else
                    Console.WriteLine($"Deleted snapshot {snapshot.Name}.");
            }
        );
        return command;
    }

    private static async Task<bool> IsLastCopyAsync(CommandCouncil council, ulong snapshot) =>
        (await council.AskAsync<StatusAnswer>(new Describe())).Status.Details.Recovery is not null
        && (await council.AskAsync<RetentionAnswer>(new GetRetention())).LastCopies.Contains(snapshot);
}
