using System.CommandLine;
using System.Globalization;
using Rum.Cli.Commands;
using Rum.Cli.Output;
using Rum.Core;
using Rum.Core.Configuration;
using Rum.Core.Council;
using Rum.Silo.Reporting;
using Rum.Silo.Snapshots.Files;

namespace Rum.Cli.Snapshots;

/// <summary><c>rum snapshot list</c>.</summary>
internal static class SnapshotListing
{
    public static ExampleCommand Build()
    {
        Option<string[]> from = SnapshotWork.FromOption("List what these directories or files hold; needs no cluster");
        var command = new ExampleCommand(
            "list",
            "List the snapshots",
            "rum snapshot list",
            "rum snapshot list --from silo1/snapshots silo2/snapshots --json"
        )
        {
            from,
        };
        ClusterOptions options = new ClusterOptions().AddTo(command);
        command.SetAction(
            async (parsed, cancellation) =>
            {
                var wrong = new List<string>();
                IReadOnlyList<SnapshotReport> all = parsed.GetValue(from) is { Length: > 0 } places
                    ? OfFiles(new SnapshotCatalog(places, wrong))
                    : await OfClusterAsync(options.OpenCouncil(parsed, cancellation));
                wrong.ForEach(SnapshotWork.Warn);
                if (parsed.GetValue(options.Json))
                    Report.Json(all, ReportJson.Default.IReadOnlyListSnapshotReport);
                else if (all.Count == 0)
                    Console.WriteLine("There is no snapshot.");
                else
                    Print(all);
                return all.Count == 0 && wrong.Count > 0 ? ExitCode.Failed : ExitCode.Ok;
            }
        );
        return command;
    }

    /// <summary>What the files lack of a snapshot, judged by their indexes alone; null if nothing.</summary>
    public static string? WhyIncomplete(SnapshotCatalog catalog, CatalogEntry entry, StoredSnapshot snapshot)
    {
        if (
            snapshot.Header.Segments.Select(snapshot.Locate).FirstOrDefault(static it => it.Missing.Count > 0) is
            { } copy
        )
            return copy.WhyMissing;
        IEnumerable<string> needed =
            from part in snapshot.Parts
            from number in part.Files
            select catalog.PathOf(entry, entry.Files.First(file => file.Path == part.Name), number);
        return needed.FirstOrDefault(static path => !File.Exists(path)) is { } absent
            ? $"{absent} is missing"
            : snapshot.Problems.FirstOrDefault();
    }

    private static async Task<IReadOnlyList<SnapshotReport>> OfClusterAsync(CommandCouncil opened)
    {
        using CommandCouncil council = opened;
        SnapshotsAnswer all = await council.AskAsync<SnapshotsAnswer>(new ListSnapshots());
        return await new NameLookup(council.AskAnyAsync).AddToAsync(all.Snapshots.Select(ReportMapper.Report));
    }

    private static SnapshotReport[] OfFiles(SnapshotCatalog catalog) =>
        [.. catalog.Entries.Reverse().Select(entry => OfFiles(catalog, entry))];

    private static SnapshotReport OfFiles(SnapshotCatalog catalog, CatalogEntry entry)
    {
        using StoredSnapshot snapshot = catalog.Open(entry);
        string? why = WhyIncomplete(catalog, entry, snapshot);
        SnapshotSegment[] lost = [.. entry.Header.Segments.Where(it => snapshot.Locate(it).Lost.Count > 0)];
        return new SnapshotReport(
            entry.Header.Snapshot,
            entry.Header.Name,
            entry.Header.TimeMs,
            why is null ? "complete" : "incomplete",
            why
                ?? SnapshotText.Lacks([
                    .. lost.Select(static it => SnapshotText.NameAndKey(it.Tag?.Name, $"{new SegmentKey(it.Key)}")),
                ]),
            entry.Header.Segments.Count,
            entry.Header.Segments.Sum(static segment => segment.Size),
            entry.Files.Sum(static file => file.Length),
            entry.Header.Lost.Count,
            [
                .. from file in entry.Files
                let part = snapshot.Parts.FirstOrDefault(it => it.Name == file.Path)
                select new SnapshotPartReport(
                    0,
                    file.Silo == SnapshotExporter.NoSilo ? "export" : file.Silo,
                    part?.Header.Shards.Count ?? 0,
                    part is not null,
                    part?.Extents.Values.SelectMany(static it => it.Pieces)
                        .Where(it => it.File == entry.Header.Snapshot)
                        .Sum(static it => (long)it.Pages)
                        ?? 0,
                    file.Length
                ),
            ],
            0
        );
    }

    private static void Print(IReadOnlyList<SnapshotReport> all) =>
        Report.Table(
            [
                ">id",
                new Column("name") { Cut = Cut.Last },
                "time",
                "state",
                new Column("segments", Right: true) { Spare = 2 },
                new Column("size", Right: true) { Spare = 3 },
                ">stored",
                new Column("held ms", Right: true) { Spare = 4 },
                new Column("silos") { Spare = 1, Cut = Cut.First },
                new Column("reason") { Cut = Cut.Last },
            ],
            all.Select(static s =>
                (IReadOnlyList<string>)
                    [
                        $"{s.Id}",
                        s.Name,
                        Report.LocalTime(s.TimeMs),
                        s.State,
                        $"{s.Segments}",
                        ByteSize.Format(s.SegmentBytes),
                        ByteSize.Format(s.StoredBytes),
                        s.HeldMs > 0 || s.Parts.All(static part => part.Silo != 0)
                            ? s.HeldMs.ToString("0.0", CultureInfo.InvariantCulture)
                            : "",
                        Names(s.Parts),
                        s.Reason,
                    ]
            )
        );

    // Silos that have not saved their part are in brackets, and come first where the line is too short for all.
    private static string Names(IReadOnlyList<SnapshotPartReport> parts)
    {
        const int NamedMax = 6;
        IEnumerable<SnapshotPartReport> first =
            parts.Count <= NamedMax ? parts : parts.OrderBy(static part => part.Saved).Take(NamedMax);
        string named = string.Join(", ", first.Select(static part => part.Saved ? part.Name : $"({part.Name})"));
        return parts.Count <= NamedMax ? named : $"{named} and {parts.Count - NamedMax} more";
    }
}
