using System.CommandLine;
using System.Globalization;
using Rum.Cli.Output;
using Rum.Cli.Survey;
using Rum.Core.Council;

namespace Rum.Cli.Commands;

/// <summary><c>rum bench --cluster</c>: prints each silo's figures and what limits them.</summary>
internal static class ClusterBench
{
    public static System.CommandLine.Command Build()
    {
        var command = new ExampleCommand(
            "bench",
            "Measure each silo of a running cluster from this machine, and say what limits it",
            "rum bench --cluster --machines machines.csv"
        );
        command.Options.Add(
            new Option<bool>("--cluster") { Description = "Measure the running cluster (the default)" }
        );
        var pathOnly = new Option<bool>("--no-faults")
        {
            Description = "Only write and read pages over the network, which needs no permission for page faults",
        };
        command.Options.Add(pathOnly);
        ClusterOptions options = new ClusterOptions().AddTo(command);
        options.Json.Description = "Print one JSON object per silo instead of a table";
        command.SetAction((parsed, _) => RunAsync(options, parsed, parsed.GetValue(pathOnly)));
        return command;
    }

    private static async Task<int> RunAsync(ClusterOptions options, ParseResult parsed, bool pathOnly)
    {
        using CommandCouncil council = options.OpenCouncil(parsed, CancellationToken.None);
        ClusterView view = (await council.AskAsync<ViewAnswer>(new GetView(0))).View!;
        Member[] silos = [.. view.Members.Where(static silo => silo.State != MemberState.Left)];
        await using RumClient? client = pathOnly ? null : await ConnectAsync(silos);
        var survey = new ClusterSurvey(council, client);
        var measured = new List<SiloFigures>();
        foreach (Member silo in silos)
        {
            await Console.Error.WriteLineAsync($"measuring {silo.Endpoint} ({measured.Count + 1} of {silos.Length})");
            measured.Add(await survey.MeasureAsync(silo));
            if (parsed.GetValue(options.Json))
                Report.Json(measured[^1], SurveyJson.Default.SiloFigures);
        }
        if (!parsed.GetValue(options.Json))
            Print(measured);
        return measured.TrueForAll(static silo => silo.Error is null) ? ExitCode.Ok : ExitCode.Failed;
    }

    // The library takes its silos from a file, whichever way the command has found them.
    private static async Task<RumClient> ConnectAsync(Member[] silos)
    {
        string machines = Path.GetTempFileName();
        try
        {
            await File.WriteAllLinesAsync(machines, silos.Select(static silo => silo.Endpoint));
            var options = new RumClientOptions { Machines = machines, CacheBytes = ClusterSurvey.CacheBytes };
            return await RumClient.ConnectAsync(options);
        }
        catch (RumException e)
        {
            throw new CommandFailedException(ExitCode.Failed, e.Message);
        }
        finally
        {
            File.Delete(machines);
        }
    }

    private static void Print(List<SiloFigures> silos)
    {
        static string Number(double value, string format = "N0") =>
            value > 0 ? value.ToString(format, CultureInfo.InvariantCulture) : "-";
        Report.Table(
            [">SILO", "ADDRESS", ">RTT us", ">MTU", ">PACKET OUT", ">IN", ">LOSS", ">FAULT us", ">P99", ">SCAN MiB/s"],
            silos.Select(static silo =>
                (string[])
                    [
                        $"{silo.Silo}",
                        silo.Endpoint,
                        Number(silo.RoundTripUs),
                        Number(silo.RouteMtu, "F0"),
                        Number(silo.PacketBytesOut, "F0"),
                        Number(silo.PacketBytesIn, "F0"),
                        silo.RoundTripUs > 0 ? FormattableString.Invariant($"{silo.LossPercent:F1}%") : "-",
                        Number(silo.FaultP50Us),
                        Number(silo.FaultP99Us),
                        Number(silo.ScanMibPerSecond),
                    ]
            )
        );
        Console.WriteLine();
        foreach (
            IGrouping<string, int> advice in silos
                .SelectMany(static silo => silo.Advice, static (silo, advice) => (silo.Silo, Advice: advice))
                .GroupBy(static one => one.Advice, static one => one.Silo)
        )
            Console.WriteLine(
                $"{(advice.Count() == 1 ? "silo" : "silos")} {string.Join(", ", advice)}: {advice.Key.TrimEnd('.')}."
            );
    }
}
