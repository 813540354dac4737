using System.CommandLine;
using System.Globalization;
using Rum.Cli.Output;
using Rum.Core;
using Rum.Core.Configuration;
using Rum.Core.Council;
using Rum.Silo.Reporting;
using Rum.Silo.StateMachine;
using Command = System.CommandLine.Command;

namespace Rum.Cli.Commands;

/// <summary><c>rum segment</c>.</summary>
internal static class SegmentCommands
{
    private const string WhichHelp =
        "The segment's number, key (32 hex digits) or name, or the name of a directory of files";

    public static Command Build() =>
        new("segment", "List, inspect, change and delete segments (allocations)")
        {
            BuildList(),
            BuildShow(),
            CopiesCommands.BuildForSegment(new("segment") { Description = WhichHelp }),
            BuildDelete(),
        };

    private static ExampleCommand BuildList()
    {
        var command = new ExampleCommand(
            "list",
            "List your tenant's segments; an operator sees all",
            "rum segment list",
            "rum segment list --lines 0 | less",
            "rum segment list --json"
        );
        ClusterOptions options = new ClusterOptions().AddTo(command);
        Lines lines = new Lines().AddTo(command);
        command.SetAction(
            async (parsed, cancellation) =>
            {
                using CommandCouncil council = options.OpenCouncil(parsed, cancellation);
                ClusterView view = await ViewAsync(council);
                bool json = parsed.GetValue(options.Json);
                List<SegmentReport> all = await council.ListAsync<SegmentsAnswer, SegmentReport>(
                    lines.Max(parsed, json),
                    after => new ListSegments(new SegmentId(after), CouncilMachine.ListMax) { WithTags = true },
                    answer => (answer.Segments.Select(s => ReportMapper.Report(s, view)), answer.More),
                    segment => segment.Id
                );
                if (json)
                    Report.Json(all, ReportJson.Default.IReadOnlyListSegmentReport);
                else
                    await lines.PrintAsync(
                        parsed,
                        Table(all),
                        all.Count,
                        "Nothing is allocated.",
                        "segments",
                        async () => (await council.AskAsync<StatusAnswer>(new Describe())).Status.Segments
                    );
            }
        );
        return command;
    }

    private static ExampleCommand BuildShow()
    {
        var which = new Argument<string>("segment") { Description = WhichHelp };
        var command = new ExampleCommand(
            "show",
            "Show a segment and the silos that hold its extents",
            "rum segment show 17",
            "rum segment show table-of-users"
        )
        {
            which,
        };
        ClusterOptions options = new ClusterOptions().AddTo(command);
        command.SetAction(
            async (parsed, cancellation) =>
            {
                using CommandCouncil council = options.OpenCouncil(parsed, cancellation);
                SegmentDetailsReport details = ReportMapper.Report(
                    await FindAsync(council, parsed.GetRequiredValue(which)),
                    await ViewAsync(council)
                );
                if (parsed.GetValue(options.Json))
                    Report.Json(details, ReportJson.Default.SegmentDetailsReport);
                else
                    Print(details);
            }
        );
        return command;
    }

    private static ExampleCommand BuildDelete()
    {
        var which = new Argument<string?>("segment") { Description = WhichHelp, Arity = ArgumentArity.ZeroOrOne };
        var damaged = new Option<bool>("--damaged")
        {
            Description = "Delete the segments that have lost pages and that no snapshot on the silos can bring back",
        };
        var command = new ExampleCommand(
            "delete",
            "Delete a named segment and its data",
            "rum segment delete table-of-users",
            Advice.DeleteDamaged
        )
        {
            which,
            damaged,
        };
        ClusterOptions options = new ClusterOptions().AddTo(command);
        command.SetAction(
            async (parsed, cancellation) =>
            {
                if (parsed.GetValue(which) is null != parsed.GetValue(damaged))
                    throw new CommandFailedException(ExitCode.Usage, "give either a segment or --damaged");
                using CommandCouncil council = options.OpenCouncil(parsed, cancellation);
                var deletion = new SegmentDeletion(council, parsed.GetValue(options.Json));
                if (parsed.GetValue(which) is { } one)
                    await deletion.DeleteAsync((await FindAsync(council, one)).Info);
                else
                    await deletion.DeleteDamagedAsync();
            }
        );
        return command;
    }

    private static async Task<ClusterView> ViewAsync(CommandCouncil council) =>
        (await council.AskAsync<ViewAnswer>(new GetView(0))).View!;

    /// <summary>All segments, with their names.</summary>
    internal static Task<List<SegmentInfo>> ListAsync(CommandCouncil council) =>
        council.ListAsync<SegmentsAnswer, SegmentInfo>(
            int.MaxValue,
            static after => new ListSegments(new SegmentId(after), CouncilMachine.ListMax) { WithTags = true },
            static answer => (answer.Segments, answer.More),
            static segment => segment.Id.Value
        );

    internal static async Task<SegmentDetails> FindAsync(CommandCouncil council, string which)
    {
        List<SegmentDetails> all = [];
        foreach (ShowSegment show in Meanings(which))
        {
            if (await council.FindAsync<SegmentAnswer>(show with { WithTags = true }) is { } found)
                all.Add(found.Details!);
        }
        return all switch
        {
            [var only] => only,
            [.., var segment, var directory] => throw new CommandFailedException(
                ExitCode.Usage,
                $"'{UserText.Printable(which)}' names both a segment and a directory of files; give "
                    + $"{segment.Info.Id.Value} for the segment, or {directory.Info.Id.Value} for the directory"
            ),
            [] => throw new CommandFailedException(
                ExitCode.Failed,
                $"there is no segment or directory '{UserText.Printable(which)}'"
                    + (Grant.IsAddress(which) ? Grant.WhyMissing(which) : "; rum segment list shows all segments")
            ),
        };
    }

    /// <summary>A segment whose name is unknown is shown by its key.</summary>
    internal static TextTable Table(IReadOnlyList<SegmentReport> segments) =>
        new(
            [
                new Column("name") { Cut = Cut.Last },
                new Column("kind") { Spare = 1 },
                new Column("tenant") { Cut = Cut.First },
                ">size",
                new Column("charged", Right: true) { Spare = 5 },
                new Column("created") { Spare = 2 },
                ">id",
                new Column("placement") { Spare = 7 },
                new Column("silo", Right: true) { Spare = 6 },
                new Column("owner", Right: true) { Spare = 8 },
                new Column("writer", Right: true) { Spare = 3 },
                new Column("readers", Right: true) { Spare = 4 },
                new Column("key") { Spare = 9 },
            ],
            segments.Select(static s =>
                (IReadOnlyList<string>)
                    [
                        s.Name ?? (s.Key.Length == 0 ? "(anonymous)" : s.Key),
                        $"{s.Version} {s.Kind}".Trim(),
                        s.Tenant ?? "",
                        ByteSize.Format(s.SizeBytes),
                        ByteSize.Format(s.ChargedBytes),
                        s.CreatedTimeMs is { } time ? Report.LocalTime(time) : "",
                        $"{s.Id}",
                        Placement(s),
                        Number((ulong)s.Silo),
                        Number(s.Owner),
                        Number(s.Writer),
                        $"{s.Readers}",
                        s.Key,
                    ]
            )
        );

    // A number is always an id. 32 hex digits are a key first, but may be a name too, such as a GUID.
    private static ShowSegment[] Meanings(string which)
    {
        if (ulong.TryParse(which, NumberStyles.None, CultureInfo.InvariantCulture, out ulong id) && which.Length < 20)
            return [new(UInt128.Zero, new SegmentId(id))];
        if (which.Length == 0)
            return [];
        ShowSegment[] names =
        [
            new(SegmentKey.FromName(which).Value, default),
            new(SegmentKey.FromDirectory(which).Value, default),
        ];
        return SegmentKey.TryParse(which, out SegmentKey key) ? [new(key.Value, default), .. names] : names;
    }

    private static void Print(SegmentDetailsReport details)
    {
        SegmentReport segment = details.Segment;
        if (segment.Key.Length > 0)
        {
            Console.WriteLine($"name        {UserText.Printable(segment.Name ?? "(unknown)")}");
            Console.WriteLine($"kind        {segment.Kind ?? "(unknown)"}");
            Console.WriteLine(
                $"created     {(segment.CreatedTimeMs is { } time ? Report.LocalTime(time) : "(unknown)")}"
            );
        }
        Console.WriteLine($"tenant      {UserText.Printable(segment.Tenant ?? "none")}");
        Console.WriteLine($"segment     {segment.Id}");
        Console.WriteLine($"key         {(segment.Key.Length == 0 ? "(anonymous)" : segment.Key)}");
        Console.WriteLine($"size        {ByteSize.Format(segment.SizeBytes)} ({segment.SizeBytes} bytes)");
        Console.WriteLine(
            $"placement   {Placement(segment)}, "
                + $"{segment.Copies} {(segment.Copies == 1 ? "copy" : "copies")} of each page"
        );
        Console.WriteLine(
            $"writer      {(segment.Writer == 0 ? "none" : $"session {segment.Writer}")}, token {details.Token}"
        );
        Console.WriteLine($"readers     {segment.Readers}");
        if (segment.Version is not null)
            Console.WriteLine($"version     {segment.Version}");
        Console.WriteLine($"first shard {details.FirstShard}");
        Console.WriteLine();
        Report.Table(
            [">silo", ">extents", ">charged"],
            details.Places.Select(p =>
                (IReadOnlyList<string>)[p.Silo == 0 ? "lost" : $"{p.Silo}", $"{p.Extents}", ByteSize.Format(p.Bytes)]
            )
        );
    }

    private static string Placement(SegmentReport s) =>
        (s.Pinned ? "pinned" : "spread")
        + (s.Sparse ? ", sparse" : "")
        + (s.Owner != 0 && s.Key.Length > 0 ? ", being restored" : "");

    private static string Number(ulong session) => session == 0 ? "" : $"{session}";
}
