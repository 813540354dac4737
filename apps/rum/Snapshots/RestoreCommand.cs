using System.CommandLine;
using Rum.Cli.Commands;
using Rum.Cli.Output;
using Rum.Core;
using Rum.Core.Configuration;
using Rum.Core.Council;
using Rum.Core.Snapshots;
using Rum.Silo.Council;
using Rum.Silo.Reporting;
using Rum.Silo.Snapshots;
using Rum.Silo.Snapshots.Files;

namespace Rum.Cli.Snapshots;

/// <summary><c>rum snapshot restore</c> and <c>rum snapshot import</c>.</summary>
internal sealed class RestoreCommand
{
    private const int ListedMax = 100;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private readonly Option<bool> _replace = new("--replace")
    {
        Description =
            "Replace segments that have the same names. They stay until the restore is complete, "
            + "and then the sessions that have them open are closed. Needs capacity for both",
    };
    private readonly Option<bool> _freeFirst = new("--free-first")
    {
        Description =
            "Like --replace, but closes those sessions and frees those segments first. "
            + "If the restore fails or is killed after that, they are gone",
    };
    private readonly Option<bool> _acceptLoss = new("--accept-loss")
    {
        Description = "Go on although some pages are intact in no file. They come back as lost",
    };
    private readonly Option<bool> _damaged = new("--damaged")
    {
        Description =
            "Restore only the segments that have lost pages and that no snapshot on the silos can bring back. "
            + "They are freed first, as with --free-first",
    };
    private readonly ScopeOptions _scope = new();
    private readonly ClusterOptions _options = new();

    public static ExampleCommand BuildRestore()
    {
        Option<string[]> from = SnapshotWork.FromOption(
            "The snapshot directories of all former silos, or single files"
        );
        from.Required = true;
        var name = new Option<string?>("--name")
        {
            Description = "Use only this snapshot (default: for each segment the newest that holds all of it)",
            HelpName = "name",
        };
        var command = new ExampleCommand(
            "restore",
            "Restore named segments, tenants and quotas from snapshot directories into any cluster. "
                + "Either all segments appear or none. Exits with 4 if some pages came back as lost.",
            "rum snapshot restore --machines machines.csv --from /var/lib/rum/snapshots",
            "rum snapshot restore --machines machines.csv --from silo1/snapshots "
                + "silo2/snapshots silo3/snapshots --name before-upgrade",
            "rum snapshot restore --from /var/lib/rum/snapshots --replace"
        )
        {
            from,
            name,
        };
        new RestoreCommand().AddTo(command, parsed => FromFiles(parsed.GetRequiredValue(from), parsed.GetValue(name)));
        return command;
    }

    public static ExampleCommand BuildImport()
    {
        var file = new Argument<string>("file")
        {
            Description = "What rum snapshot export wrote, or - for standard input",
        };
        var command = new ExampleCommand(
            "import",
            "Restore an exported snapshot into any cluster. Either all segments appear or none. "
                + "Exits with 4 if some pages came back as lost.",
            "rum snapshot import backup.rumsnap",
            "rum snapshot import backup.rumsnap --damaged",
            "rum snapshot import backup.rumsnap --tenant shop --replace",
            "rum snapshot import backup.rumsnap --segment orders --as orders-monday",
            "aws s3 cp s3://backups/rum.rumsnap - | rum snapshot import -"
        )
        {
            file,
        };
        new RestoreCommand().AddTo(command, parsed => FromExport(parsed.GetRequiredValue(file)));
        return command;
    }

    internal static Task RunAsync(Restorer restorer, Replacing replacing, CancellationToken stop)
    {
        SnapshotHeader header = restorer.Source.Header;
        Console.Error.WriteLine(
            $"restoring snapshot {header.Name} of cluster {header.ClusterId}: "
                + (restorer.Scope.IsPartial ? "a selection from " : "")
                + Plural.Of(header.Segments.Count, "segment")
        );
        return SnapshotWork.RunAsync(
            () => restorer.RunAsync(replacing, stop),
            restorer.Source.Progress,
            "stopped; the segments that the restore had created are freed"
        );
    }

    private void AddTo(ExampleCommand command, Func<ParseResult, IRestoreSource> open)
    {
        _scope.AddTo(command);
        command.Options.Add(_replace);
        command.Options.Add(_freeFirst);
        command.Options.Add(_damaged);
        command.Options.Add(_acceptLoss);
        _options.AddTo(command);
        command.SetAction(
            async (parsed, _) =>
            {
                RestoreScope scope = _scope.Read(parsed);
                bool damaged = parsed.GetValue(_damaged);
                if (damaged && (scope.Segments.Count > 0 || scope.NewName is not null || parsed.GetValue(_replace)))
                    throw new CommandFailedException(
                        ExitCode.Usage,
                        "--damaged cannot be combined with --segment, --as or --replace"
                    );
                IRestoreSource source = open(parsed);
                if (damaged)
                    scope = await NarrowToDamagedAsync(parsed, scope, source.Header);
                using var council = new RemoteCouncil(_options.Addresses(parsed), Patience);
                var restorer = new Restorer(source, council, SnapshotWork.Warn)
                {
                    AcceptLoss = parsed.GetValue(_acceptLoss),
                    Scope = scope,
                };
                using var stop = new StopSignals();
                Replacing replacing =
                    damaged || parsed.GetValue(_freeFirst) ? Replacing.First
                    : parsed.GetValue(_replace) ? Replacing.WhenWhole
                    : Replacing.Nothing;
                await RunAsync(restorer, replacing, stop.Token);
                RestoreReport report = ReportOf(restorer);
                if (parsed.GetValue(_options.Json))
                    Report.Json(report, ReportJson.Default.RestoreReport);
                else
                    Print(report, restorer);
                if (report.Segments > 0)
                    SnapshotWork.Warn(
                        "the restored segments survive a power cut only after the next snapshot (rum snapshot create)"
                    );
                return report.Lost.Count == 0 ? ExitCode.Ok : ExitCode.RestoredInPart;
            }
        );
    }

    private async Task<RestoreScope> NarrowToDamagedAsync(ParseResult parsed, RestoreScope scope, SnapshotHeader header)
    {
        using CommandCouncil council = _options.OpenCouncil(parsed, CancellationToken.None);
        List<SegmentInfo> damaged = await new DamagedData(council).FindNamedAsync();
        damaged.RemoveAll(it => scope.Tenant is not null && it.Tenant != scope.Tenant);
        if (damaged.Count == 0)
            throw new CommandFailedException(
                ExitCode.Failed,
                $"no segment needs a backup; see {Advice.Status}. Nothing was changed"
            );
        RestoreScope narrowed = scope.Covering(damaged, header, out SegmentInfo[] absent);
        foreach (SegmentInfo segment in absent.Take(ListedMax))
            SnapshotWork.Warn(
                $"snapshot {header.Name} does not have the damaged {segment.Tag?.Title ?? $"{segment.Id}"}"
            );
        return narrowed.Segments.Count > 0
            ? narrowed
            : throw new CommandFailedException(
                ExitCode.Failed,
                $"Nothing was changed. Use another export, or delete what lost pages: {Advice.DeleteDamaged}"
            );
    }

    private static FileRestoreSource FromFiles(string[] places, string? name)
    {
        var wrong = new List<string>();
        var catalog = new SnapshotCatalog(places, wrong);
        CatalogEntry[] candidates = catalog.Candidates(name, out string none);
        wrong.ForEach(SnapshotWork.Warn);
        return candidates is []
            ? throw new CommandFailedException(ExitCode.Failed, $"{none}; nothing was changed")
            : new FileRestoreSource(catalog, candidates, SnapshotWork.Warn);
    }

    // A file can be verified before anything is changed; a pipe can be read only once.
    private static IRestoreSource FromExport(string path)
    {
        try
        {
            return SnapshotWork.OpenPipe(path) is { } pipe ? pipe : FromFiles([path], null);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CommandFailedException(ExitCode.Failed, $"{e.Message}. Nothing was changed");
        }
    }

    private static RestoreReport ReportOf(Restorer restorer)
    {
        ILookup<UInt128, string?> names = restorer.Segments.ToLookup(
            static it => it.Segment.Key,
            static it => it.Segment.Tag?.KnownName
        );
        return new(
            restorer.Source.Header.Name,
            restorer.Segments.Count,
            restorer.Segments.Sum(static it => it.Segment.Size),
            restorer.Pages,
            [
                .. restorer.Lost.Select(lost => new LostExtentReport(new SegmentKey(lost.Key).ToString(), lost.Extent)
                {
                    Name = names[lost.Key].FirstOrDefault(),
                }),
            ]
        )
        {
            FromEarlier =
            [
                .. from it in restorer.Segments
                where it.From.Snapshot != restorer.Source.Header.Snapshot
                select new SegmentRecoveryReport(
                    it.Segment.Id.Value,
                    new SegmentKey(it.Segment.Key).ToString(),
                    "restored",
                    it.From.Name,
                    it.From.TimeMs
                )
                {
                    Name = it.Segment.Tag?.KnownName,
                },
            ],
        };
    }

    private static void Print(RestoreReport report, Restorer restorer)
    {
        Console.WriteLine(
            $"Restored snapshot {report.Snapshot} of {Report.LocalTime(restorer.Source.Header.TimeMs)}: "
                + $"{Plural.Of(report.Segments, "named segment")} ({ByteSize.Format(report.SegmentBytes)}), "
                + Plural.Of(report.Pages, "page")
                + (
                    restorer.Tenants == 0
                        ? "."
                        : $", {Plural.Of(restorer.Tenants, "tenant")} with quotas and key revocations "
                            + "(a quota that is already set stays)."
                )
        );
        foreach (SegmentRecoveryReport earlier in report.FromEarlier.Take(ListedMax))
        {
            Console.WriteLine(
                $"Segment {SnapshotText.NameAndKey(earlier.Name, earlier.Key)} is from snapshot {earlier.Snapshot} of "
                    + $"{Report.LocalTime(earlier.SnapshotTimeMs)}, the newest that holds all of it."
            );
        }
        foreach (LostExtentReport lost in report.Lost.Take(ListedMax))
        {
            Console.WriteLine(
                $"Lost: extent {lost.Extent} of segment {SnapshotText.NameAndKey(lost.Name, lost.Key)} (bytes "
                    + $"{lost.Extent << Layout.ExtentShift} to {((lost.Extent + 1) << Layout.ExtentShift) - 1}): "
                    + "no file holds it intact, so accesses to it fail."
            );
        }
        if (Math.Max(report.FromEarlier.Count, report.Lost.Count) > ListedMax)
            Console.WriteLine(
                $"In all, {report.FromEarlier.Count} segments are from earlier snapshots and "
                    + $"{report.Lost.Count} extents are lost; --json lists them."
            );
    }
}
