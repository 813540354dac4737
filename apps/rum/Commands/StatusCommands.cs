using System.CommandLine;
using Rum.Cli.Output;
using Rum.Core.Council;
using Rum.Silo.Http;
using Rum.Silo.Reporting;
using Rum.Silo.Usage;
using Command = System.CommandLine.Command;

namespace Rum.Cli.Commands;

/// <summary><c>rum status</c> and <c>rum stats</c>.</summary>
internal static class StatusCommands
{
    public static Command BuildStatus()
    {
        var command = new ExampleCommand(
            "status",
            "Show the cluster's silos, capacity, copies and problems, and which failure it survives",
            "rum status",
            "rum status --machines machines.csv --json"
        );
        ClusterOptions options = new ClusterOptions().AddTo(command);
        Lines lines = new Lines().AddTo(command);
        command.SetAction(
            async (parsed, cancellation) =>
            {
                using CommandCouncil council = options.OpenCouncil(parsed, cancellation);
                ClusterStatus status = (await council.AskAsync<StatusAnswer>(new Describe())).Status;
                ClusterReport report = SiloUse.AddTo(ReportMapper.Report(status));
                report = await new NameLookup(council.AskAnyAsync).AddToAsync(report);
                if (parsed.GetValue(options.Json))
                    Report.Json(report, ReportJson.Default.ClusterReport);
                else
                {
                    int max = lines.Max(parsed, json: false);
                    var silent = (await council.SilentAsync()).Values;
                    Report.Write(
                        StatusText.Lines(
                            report,
                            silent,
                            Report.Width,
                            max,
                            await AffectedAsync(council, report),
                            options.Repeat(parsed)
                        )
                    );
                    Lines.SayRest(max, report.Silos.Count, "silos");
                }
            }
        );
        return command;
    }

    public static Command BuildStats()
    {
        var command = new ExampleCommand(
            "stats",
            "Show the silos' counters: one column per silo, or their distribution in a large cluster",
            "rum stats",
            "rum stats silo3 silo7",
            "rum stats --json"
        );
        var names = new Argument<string[]>("silo")
        {
            Description = "Show only these silos",
            Arity = ArgumentArity.ZeroOrMore,
        };
        command.Arguments.Add(names);
        ClusterOptions options = new ClusterOptions().AddTo(command);
        command.SetAction(
            async (parsed, cancellation) =>
            {
                using CommandCouncil council = options.OpenCouncil(parsed, cancellation);
                ClusterReport cluster = ReportMapper.Report(
                    (await council.AskAsync<StatusAnswer>(new Describe())).Status
                );
                string[] asked = parsed.GetValue(names) ?? [];
                if (asked.FirstOrDefault(name => cluster.Silos.All(silo => silo.Name != name)) is { } unknown)
                    throw new CommandFailedException(
                        ExitCode.Usage,
                        $"there is no silo named {unknown}; rum status lists them"
                    );
                IReadOnlyList<StatsReport> stats = await FetchAsync(
                    asked.Length == 0 ? cluster.Silos : [.. cluster.Silos.Where(silo => asked.Contains(silo.Name))],
                    cancellation
                );
                if (parsed.GetValue(options.Json))
                    Report.Json(stats, ReportJson.Default.IReadOnlyListStatsReport);
                else
                    Report.Write(StatsText.Lines(stats, Report.Width));
            }
        );
        return command;
    }

    private static async Task<IEnumerable<string>?> AffectedAsync(CommandCouncil council, ClusterReport cluster)
    {
        if (ClusterHealth.Of(cluster).Level is "healthy" or "warning")
            return null;
        try
        {
            CouncilAnswer answer = await council.AskAnyAsync(new GetUsage(Rows: 1, WithNames: true));
            return UsageReport.Of(answer)?.Affected?.Select(static it => it.Text);
        }
        catch (CommandFailedException)
        {
            return ["unknown: the council has stopped answering"];
        }
    }

    /// <summary>
    /// The counters of those silos that have not left, by their web pages, in the silos' order. Those that can't be had
    /// are named on stderr.
    /// </summary>
    private static async Task<IReadOnlyList<StatsReport>> FetchAsync(
        IReadOnlyList<SiloReport> silos,
        CancellationToken cancellation
    )
    {
        using var pages = new SiloPages(
            Environment.GetEnvironmentVariable("RUM_SILO_HTTP_TOKEN") ?? "",
            TimeSpan.FromSeconds(10)
        );
        SiloReport[] there = [.. silos.Where(static silo => silo.State != "left")];
        var found = new (StatsReport? Stats, string Missing)[there.Length];
        // A few at a time: one that is silent holds up no other.
        var together = new ParallelOptions { MaxDegreeOfParallelism = 16, CancellationToken = cancellation };
        await Parallel.ForAsync(0, there.Length, together, async (i, stop) =>
            found[i] = await pages.GetAsync(there[i], "/stats", ReportJson.Default.StatsReport, stop)
        );
        for (int i = 0; i < there.Length; i++)
            if (found[i].Stats is null)
                Console.Error.WriteLine($"rum: cannot read the counters of silo {there[i].Name}: {found[i].Missing}");
        StatsReport[] stats = [.. found.Select(static one => one.Stats).OfType<StatsReport>()];
        return stats.Length > 0
            ? stats
            : throw new CommandFailedException(ExitCode.Failed, "no silo's counters are available from here");
    }
}
