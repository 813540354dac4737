using System.CommandLine;
using Microsoft.Win32.SafeHandles;
using Rum.Cli.Commands;
using Rum.Cli.Output;
using Rum.Core.Configuration;
using Rum.FastPath.Linux;
using Rum.Silo.Reporting;
using Rum.Silo.Snapshots.Files;

namespace Rum.Cli.Snapshots;

/// <summary><c>rum snapshot export</c>.</summary>
internal static class ExportCommand
{
    public static ExampleCommand Build()
    {
        var file = new Argument<string>("file") { Description = "The file to write, or - for standard output" };
        var name = new Option<string?>("--name")
        {
            Description = "The snapshot's name or number (default: the newest complete one)",
            HelpName = "name",
        };
        Option<string[]> from = SnapshotWork.FromOption(
            "Read these snapshot directories instead of asking the cluster"
        );
        var accept = new Option<bool>("--accept-loss")
        {
            Description = "Export extents that no file holds intact as lost, instead of failing",
        };
        var command = new ExampleCommand(
            "export",
            "Write one snapshot as one self-contained file. The file is not encrypted. "
                + "Exits with 4 if some pages are lost.",
            "rum snapshot export backup.rumsnap",
            "rum snapshot export - --name before-upgrade | aws s3 cp - s3://backups/rum.rumsnap"
        )
        {
            file,
            name,
            from,
            accept,
        };
        ClusterOptions options = new ClusterOptions().AddTo(command);
        command.SetAction(
            async (parsed, _) =>
            {
                string path = parsed.GetRequiredValue(file);
                if (path == "-" && (!Console.IsOutputRedirected || parsed.GetValue(options.Json)))
                    throw new CommandFailedException(
                        ExitCode.Usage,
                        "- needs standard output for the export: redirect it, and omit --json"
                    );
                using var stop = new StopSignals();
                var progress = new ByteProgress();
                int exit = ExitCode.Ok;
                await SnapshotWork.RunAsync(OpenAndExportAsync, progress, "stopped; the export is incomplete");
                return exit;

                async Task OpenAndExportAsync()
                {
                    if (parsed.GetValue(from) is { Length: > 0 } places)
                    {
                        var wrong = new List<string>();
                        var catalog = new SnapshotCatalog(places, wrong);
                        wrong.ForEach(SnapshotWork.Warn);
                        await ExportAsync(catalog.Open(SnapshotWork.Find(catalog, parsed.GetValue(name))));
                        return;
                    }
                    using CommandCouncil council = options.OpenCouncil(parsed, stop.Token);
                    await using var cluster = new ClusterSnapshots(council);
                    await ExportAsync(
                        await cluster.OpenAsync(await cluster.ChooseAsync(parsed.GetValue(name)), stop.Token)
                    );
                }

                async Task ExportAsync(StoredSnapshot snapshot)
                {
                    using (snapshot)
                    {
                        var exporter = new SnapshotExporter(snapshot, parsed.GetValue(accept));
                        long bytes = await WriteAsync(exporter, path, progress, stop.Token);
                        exit = Print(exporter, snapshot.Problems, bytes, path, parsed.GetValue(options.Json));
                    }
                }
            }
        );
        return command;
    }

    private static async Task<long> WriteAsync(
        SnapshotExporter exporter,
        string path,
        ByteProgress progress,
        CancellationToken stop
    )
    {
        if (path != "-" && !IsPipeOrDevice(path))
        {
            if (Directory.Exists(path) || !Directory.Exists(Path.GetDirectoryName(Path.GetFullPath(path))))
                throw new IOException($"{path} is a directory, or is in a directory that does not exist");
            using var writer = new SnapshotWriter(LocalDisk.Instance, path, exporter.Header);
            await exporter.WriteAsync(writer.Encoder, progress, stop);
            writer.Finish();
            return writer.Encoder.Bytes;
        }
        await using FileStream output = PrivateFile.OpenOutput(path);
        var encoder = new SnapshotEncoder(exporter.Header, Write);
        await exporter.WriteAsync(encoder, progress, stop);
        encoder.Finish();
        return encoder.Bytes;

        void Write(ReadOnlySpan<byte> bytes)
        {
            try
            {
                output.Write(bytes);
            }
            catch (IOException e)
            {
                string target = path == "-" ? "standard output" : path;
                throw new IOException($"the export is incomplete, because {target} cannot be written: {e.Message}", e);
            }
        }
    }

    // Renaming a finished file over one of those would replace it. They have no length, unlike an earlier export.
    internal static bool IsPipeOrDevice(string path) =>
        new FileInfo(path) is { Exists: true } file
        && (file.ResolveLinkTarget(true) as FileInfo ?? file) is not { Exists: true, Length: > 0 };

    private static int Print(
        SnapshotExporter exporter,
        IReadOnlyList<string> problems,
        long bytes,
        string path,
        bool json
    )
    {
        bool isCovered = exporter.Segments.All(static copy => copy.Missing.Count == 0);
        foreach (string problem in problems)
            SnapshotWork.Warn(!isCovered ? problem : $"{problem}; the export has another silo's copy");
        SegmentCopy[] damaged = [.. exporter.Segments.Where(static copy => !copy.IsWhole)];
        foreach (SegmentCopy copy in damaged.Take(20))
        {
            SnapshotWork.Warn(
                copy.Missing.Count > 0
                    ? $"{copy.Segment.Title} lacks {Plural.Of(copy.Missing.Count, "extent")}: " + copy.WhyMissing
                    : $"{copy.Segment.Title} had already lost "
                        + $"{Plural.Of(copy.Lost.Count, "extent")}; "
                        + "export an earlier snapshot with --name for a complete copy"
            );
        }
        string done =
            $"Exported snapshot {exporter.Header.Name} of {Report.LocalTime(exporter.Header.TimeMs)}: "
            + $"{Plural.Of(exporter.Segments.Count, "named segment")}, {ByteSize.Format(bytes)}.";
        if (json)
            Report.Json(new DoneReport("export", done), ReportJson.Default.DoneReport);
        else
            (path == "-" || path.StartsWith("/dev/", StringComparison.Ordinal) ? Console.Error : Console.Out).WriteLine(
                done
            );
        return damaged.Length == 0 ? ExitCode.Ok : ExitCode.RestoredInPart;
    }
}
