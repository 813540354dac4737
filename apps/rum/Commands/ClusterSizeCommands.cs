using System.CommandLine;
using System.Diagnostics;
using Rum.Cli.Output;
using Rum.Core.Council;
using Rum.Silo.Reporting;

namespace Rum.Cli.Commands;

/// <summary><c>rum cluster wait</c>.</summary>
internal static class ClusterSizeCommands
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    public static ExampleCommand BuildWait()
    {
        var silos = new Option<uint>("--silos")
        {
            Description = "Also wait until this many silos are up and all shards have their copies",
            HelpName = "n",
        };
        var upgraded = new Option<bool>("--upgraded")
        {
            Description = "Also wait until no silo runs an older version than this command",
        };
        Option<string> limit = WaitLimit.NewOption();
        var command = new ExampleCommand(
            "wait",
            "Wait until the council answers and enough silos have joined for the default number of copies",
            "rum cluster wait && rum-kvs",
            "rum cluster wait --silos 3 --for 2m"
        )
        {
            silos,
            upgraded,
            limit,
        };
        ClusterOptions options = new ClusterOptions().AddTo(command);
        command.SetAction(
            async (parsed, cancellation) =>
            {
                TimeSpan timeout = WaitLimit.Read(parsed, limit);
                var waited = Stopwatch.StartNew();
                UpgradeWatch? upgrade = parsed.GetValue(upgraded) ? new UpgradeWatch() : null;
                for (string said = ""; ; await Task.Delay(Pause, cancellation))
                {
                    string missing;
                    try
                    {
                        // Opened each time, so that host names are resolved again.
                        using CommandCouncil council = options.OpenCouncil(parsed, cancellation);
                        ClusterStatus status = (await council.AskAsync<StatusAnswer>(new Describe())).Status;
                        ClusterReport cluster = ReportMapper.Report(status);
                        missing = Missing(cluster, parsed.GetValue(silos));
                        if (missing.Length == 0 && upgrade is not null)
                            missing = upgrade.Missing(cluster);
                    }
                    catch (CommandFailedException e) when (e.ExitCode == ExitCode.NoSilo)
                    {
                        missing = e.Message.Split('\n')[0];
                    }
                    if (missing.Length == 0)
                        break;
                    if (waited.Elapsed >= timeout)
                        throw new CommandFailedException(ExitCode.Failed, $"the cluster is not ready: {missing}");
                    if (missing != said)
                        await Console.Error.WriteLineAsync($"rum: waiting: {said = missing}");
                }
                SiloMemberCommands.PrintOutcome("wait", "the cluster is ready", parsed.GetValue(options.Json));
            }
        );
        return command;
    }

    // As an allocation counts them: a silo that is away is no reason to refuse it.
    public static int Offering(ClusterReport cluster) => cluster.Silos.Count(static it => it.CapacityBytes > 0);

    private static string Missing(ClusterReport cluster, uint silos)
    {
        int up = cluster.Silos.Count(static it => it.State == "up");
        if (Offering(cluster) < cluster.Copies)
            return $"{cluster.Copies} copies need as many silos, and {Offering(cluster)} have joined";
        if (up < silos)
            return $"{up} of {silos} silos are up";
        // Fewer silos than copies cannot do better.
        return silos > 0 && up >= cluster.Copies && cluster.Shards.Incomplete > 0
            ? "some shards have too few copies"
            : "";
    }
}
