using System.CommandLine;
using Rum.Cli.Commands;
using Rum.Cli.Output;
using Rum.Core.Council;
using Rum.Silo.Reporting;
using Rum.Silo.Snapshots;
using Rum.Silo.Snapshots.Files;

namespace Rum.Cli.Snapshots;

/// <summary><c>rum snapshot verify</c>.</summary>
internal sealed class VerifyCommand
{
    private readonly ByteProgress _progress = new();
    private readonly SnapshotVerifier _verifier;
    private readonly List<string> _lines = [];
    private bool _failed;

    private VerifyCommand() => _verifier = new SnapshotVerifier(_progress);

    public static ExampleCommand Build()
    {
        var name = new Option<string?>("--name")
        {
            Description = "The snapshot's name or number (default: all)",
            HelpName = "name",
        };
        Option<string[]> from = SnapshotWork.FromOption(
            "Verify these directories or files instead of the cluster's; - is standard input"
        );
        var command = new ExampleCommand(
            "verify",
            "Check every checksum of every copy. Exits with 1 if a file is damaged or missing.",
            "rum snapshot verify",
            "rum snapshot verify --from backup.rumsnap",
            "aws s3 cp s3://backups/rum.rumsnap - | rum snapshot verify --from -"
        )
        {
            name,
            from,
        };
        ClusterOptions options = new ClusterOptions().AddTo(command);
        command.SetAction(
            async (parsed, _) =>
            {
                using var stop = new StopSignals();
                var run = new VerifyCommand();
                await SnapshotWork.RunAsync(
                    () =>
                        parsed.GetValue(from) is { Length: > 0 } places
                            ? run.VerifyFilesAsync(places, parsed.GetValue(name), stop.Token)
                            : run.VerifyClusterAsync(
                                options.OpenCouncil(parsed, stop.Token),
                                parsed.GetValue(name),
                                stop.Token
                            ),
                    run._progress,
                    "stopped"
                );
                if (parsed.GetValue(options.Json))
                    Report.Json(new DoneReport("verify", string.Join('\n', run._lines)), ReportJson.Default.DoneReport);
                else
                    Report.Write(run._lines);
                return run._failed ? ExitCode.Failed : ExitCode.Ok;
            }
        );
        return command;
    }

    private async Task VerifyFilesAsync(string[] places, string? name, CancellationToken stop)
    {
        // A read from a pipe cannot be cancelled.
        places = await Task.Run(() => Array.FindAll(places, it => !TryVerifyPipe(it, name, stop)), stop)
            .WaitAsync(stop);
        if (places.Length == 0)
            return;
        var wrong = new List<string>();
        var catalog = new SnapshotCatalog(places, wrong);
        wrong.ForEach(Fail);
        CatalogEntry wanted = SnapshotWork.Find(catalog, name);
        foreach (CatalogEntry entry in name is null ? catalog.Entries.Reverse() : [wanted])
        {
            using StoredSnapshot snapshot = catalog.Open(entry);
            // The file of a deleted snapshot stays while later ones refer to it. They verify what they need of it.
            if (
                entry != wanted
                && snapshot.Problems.Count == 0
                && SnapshotListing.WhyIncomplete(catalog, entry, snapshot) is not null
            )
                _lines.Add(
                    $"snapshot {entry.Header.Name}: only partly present; checked as far as later snapshots use it"
                );
            else
                await VerifyAsync(snapshot, stop);
        }
    }

    // False: it is not a pipe.
    private bool TryVerifyPipe(string path, string? name, CancellationToken stop)
    {
        try
        {
            using StreamRestoreSource? pipe = SnapshotWork.OpenPipe(path);
            if (pipe is null)
                return false;
            string found = pipe.Header.Name;
            if (name is not null && name != found && name != $"{pipe.Header.Snapshot}")
                throw new IOException($"the pipe holds snapshot {found}, not {name}; omit --name");
            _progress.Begin($"snapshot {found}: checked", 0);
            int lost = pipe.Read(_progress.Add, stop).DistinctBy(static it => it.Segment.Id).Count();
            Pass(found, pipe.Header.Segments.Count, files: 1, lost);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Fail(e.Message);
        }
        return true;
    }

    private async Task VerifyClusterAsync(CommandCouncil opened, string? name, CancellationToken stop)
    {
        using CommandCouncil council = opened;
        await using var cluster = new ClusterSnapshots(council);
        foreach (SnapshotInfo info in (await cluster.ListAsync(name)).Reverse())
        {
            try
            {
                if (info.Parts.Count == 0)
                {
                    _lines.Add($"snapshot {info.Name}: has no files");
                    continue;
                }
                using StoredSnapshot snapshot = await cluster.OpenAsync(info, stop);
                await VerifyAsync(snapshot, stop);
            }
            catch (SnapshotFileException e)
            {
                // Retention may have deleted it while an earlier one was being checked.
                if (Array.Exists(await cluster.ListAsync(null), it => it.Id == info.Id) || name is not null)
                    Fail($"snapshot {info.Name}: {e.Message}");
            }
        }
    }

    private async Task VerifyAsync(StoredSnapshot snapshot, CancellationToken stop)
    {
        List<string> errors = await _verifier.VerifyAsync(snapshot, stop);
        SegmentCopy[] copies = [.. snapshot.Header.Segments.Select(snapshot.Locate)];
        if (errors.Count == 0 && Array.Find(copies, static copy => copy.Missing.Count > 0) is { } incomplete)
            errors.Add($"the checksums are right, but {incomplete.WhyMissing}");
        errors.ForEach(error => Fail($"snapshot {snapshot.Header.Name}: {error}"));
        if (errors.Count > 0)
            return;
        int files = snapshot.Parts.Sum(static part => part.Files.Append(part.Header.Snapshot).Distinct().Count());
        Pass(snapshot.Header.Name, copies.Length, files, copies.Count(static copy => !copy.IsWhole));
    }

    private void Pass(string name, int segments, int files, int lost) =>
        _lines.Add(
            $"snapshot {name}: intact, {Plural.Of(segments, "named segment")} in "
                + Plural.Of(files, "file")
                + (lost == 0 ? "" : $"; {lost} of them had already lost pages")
        );

    private void Fail(string error)
    {
        _failed = true;
        SnapshotWork.Warn(error);
    }
}
