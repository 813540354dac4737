using System.CommandLine;
using Rum.Cli.Output;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Keys;
using Rum.Silo;
using Rum.Silo.Configuration;
using Rum.Silo.Reporting;
using Rum.Silo.Storage;
using Command = System.CommandLine.Command;

namespace Rum.Cli.Commands;

/// <summary><c>rum cluster</c>.</summary>
internal static class ClusterCommands
{
    // Numbers of shards have 16 bits, and each number of copies that segments ask for takes as many shards again: so
    // there is room for four.
    private const int ShardsMin = 64,
        ShardsMax = 16_384;

    public static Command Build()
    {
        var data = new Option<string>("--data")
        {
            Description = "Directory for the council's log; created if it does not exist",
            HelpName = "directory",
            Required = true,
        };
        var copies = new Option<int?>("--copies")
        {
            Description = "Copies of each page, 1 to 5 (default: 2, as soon as there are two silos)",
            HelpName = "n",
        };
        var racks = new Option<bool>("--across-racks")
        {
            Description = "Place copies in different racks (rum silo run --label) by default",
        };
        var shards = new Option<int>("--shards")
        {
            Description =
                $"Number of shards, which cannot be changed later: {ShardsMin} to {ShardsMax}; plan 64 "
                + $"for each silo that the cluster may ever have",
            HelpName = "n",
            DefaultValueFactory = static _ => Layout.DefaultShardCount,
        };
        var key = new Option<string?>("--key-file")
        {
            Description =
                "New file for the cluster's root key; see docs/operating/security.md (default: cluster.key in "
                + "the data directory)",
            HelpName = "file",
        };
        var security = new Option<string?>("--security")
        {
            Description = "none: create a cluster without keys, which accepts any client",
            HelpName = "none|require",
        };
        security.AcceptOnlyFromAmong("none", "require");
        var json = new Option<bool>("--json") { Description = "Print JSON" };
        var plane = new PlaneOptions();
        var init = new ExampleCommand(
            "init",
            "Initialize a new cluster. Run once, on the first silo's host",
            "rum cluster init --data /var/lib/rum",
            "rum cluster init --data /var/lib/rum --copies 2 --across-racks"
        )
        {
            data,
            copies,
            racks,
            shards,
            key,
            security,
            plane.Plane,
            plane.Clustering,
            json,
        };
        init.SetAction(parsed =>
            Init(
                parsed.GetRequiredValue(data),
                parsed.GetValue(copies),
                parsed.GetValue(racks),
                parsed.GetValue(shards),
                plane.ForNewCluster(parsed),
                KeyFor(parsed.GetRequiredValue(data), parsed.GetValue(key), parsed.GetValue(security)),
                parsed.GetValue(json)
            )
        );
        return new Command("cluster", "Initialize and configure a cluster")
        {
            init,
            BuildCouncil(),
            PlaneCommand.Build(),
            BuildSecurity(),
            SiloMemberCommands.BuildAllowStop(),
            CopiesCommands.BuildForCluster(),
            ClusterSizeCommands.BuildWait(),
        };
    }

    private static ExampleCommand BuildCouncil()
    {
        var seats = new Argument<int>("silos") { Description = "1, 3 or 5" };
        var command = new ExampleCommand(
            "council",
            "Set the maximum number of council members; silos with a data directory join it automatically",
            "rum cluster council 5"
        )
        {
            seats,
        };
        ClusterOptions options = new ClusterOptions().AddTo(command);
        command.SetAction(
            async (parsed, cancellation) =>
            {
                using CommandCouncil council = options.OpenCouncil(parsed, cancellation);
                int wanted = parsed.GetValue(seats);
                await council.DecideAsync(new LimitCouncil(wanted));
                if (parsed.GetValue(options.Json))
                    Report.Json(new DoneReport("council", $"{wanted}"), ReportJson.Default.DoneReport);
                else
                    Console.WriteLine($"The council now has at most {wanted} members; rum status lists them.");
            }
        );
        return command;
    }

    private static ExampleCommand BuildSecurity()
    {
        var rule = new Argument<string>("rule")
        {
            Description =
                "require: refuse them; accept: serve them while programs get their keys; none: also "
                + "turn encryption between silos off",
        };
        rule.AcceptOnlyFromAmong("none", "accept", "require");
        var command = new ExampleCommand(
            "security",
            "Set whether unauthenticated clients are accepted (no restart needed)",
            "rum cluster security require"
        )
        {
            rule,
        };
        ClusterOptions options = new ClusterOptions().AddTo(command);
        command.SetAction(
            async (parsed, cancellation) =>
            {
                using CommandCouncil council = options.OpenCouncil(parsed, cancellation);
                string said = parsed.GetRequiredValue(rule);
                if (said == "require")
                {
                    // Between silos with keys and those without nothing would go any more.
                    ClusterReport cluster = SiloUse.AddTo(
                        ReportMapper.Report((await council.AskAsync<StatusAnswer>(new Describe())).Status)
                    );
                    string[] open =
                    [
                        .. cluster
                            .Silos.Where(static silo => silo.Security == ReportMapper.NameOf(SealRule.None))
                            .Select(static silo => silo.Name),
                    ];
                    if (open.Length > 0)
                        throw new CommandFailedException(
                            ExitCode.Failed,
                            $"{string.Join(", ", open)} {(open.Length == 1 ? "has" : "have")} no key "
                                + $"in use: run rum cluster security accept first, then restart the silos "
                                + $"that still lack a key with --key-file FILE"
                        );
                }
                await council.DecideAsync(new Secure(Enum.Parse<SecurityRule>(said, ignoreCase: true)));
                if (parsed.GetValue(options.Json))
                    Report.Json(new DoneReport("security", said), ReportJson.Default.DoneReport);
                else
                    Console.WriteLine(
                        "Silos with a key "
                            + said switch
                            {
                                "require" => "refuse clients without one",
                                "accept" => "also accept clients without one",
                                _ => "accept any client and do not encrypt traffic between silos",
                            }
                            + " from now on; rum status shows it."
                    );
            }
        );
        return command;
    }

    /// <summary>The file that a new cluster's key is drawn into; null: none is.</summary>
    private static string? KeyFor(string directory, string? named, string? security)
    {
        // What the silo of this machine is told by its variables holds for the cluster that is made for it.
        string? told = Environment.GetEnvironmentVariable($"{SiloSetting.VariablePrefix}KEY_FILE");
        bool none =
            (
                security
                ?? (named is null ? Environment.GetEnvironmentVariable($"{SiloSetting.VariablePrefix}SECURITY") : null)
            ) == "none";
        if (none && named is not null)
            throw new CommandFailedException(ExitCode.Usage, "--security none and --key-file cannot be combined");
        if (named is not null)
            return named;
        string own = Path.Combine(directory, SiloNode.KeyFileName);
        return
            none
            || !string.IsNullOrEmpty(told)
            || File.Exists(own)
            || CouncilStore.Exists(directory)
            || ClusterKeys.WhyUnusable is not null
            ? null
            : own;
    }

    private static void Init(
        string directory,
        int? copies,
        bool acrossRacks,
        int shards,
        PlaneChoice plane,
        string? key,
        bool json
    )
    {
        if (shards is < ShardsMin or > ShardsMax)
            throw new CommandFailedException(
                ExitCode.Usage,
                $"--shards {shards}: must be from {ShardsMin} to {ShardsMax}"
            );
        if (copies is < 1 or > SiloSet.Max)
            throw new CommandFailedException(ExitCode.Usage, $"--copies {copies}: must be from 1 to {SiloSet.Max}");
        if (acrossRacks && copies is (null or 1))
            throw new CommandFailedException(
                ExitCode.Usage,
                "--across-racks needs at least two copies; add --copies 2"
            );
        // First: a cluster without the key that was asked for must not be born.
        if (key is not null)
            KeyCommands.CreateIn(directory, key);
        Guid id;
        try
        {
            id = CouncilStore.Create(directory, plane, (byte)(copies ?? 0), acrossRacks, shards);
        }
        catch (CouncilStoreException e)
        {
            if (key is not null)
                File.Delete(key);
            throw new CommandFailedException(ExitCode.Failed, e.Message);
        }
        if (json)
            Report.Json(new DoneReport("init", id.ToString()), ReportJson.Default.DoneReport);
        else
            Console.WriteLine(
                $"Initialized cluster {id} in {directory}.\nStart its first silo: {OwnName.Rum} silo "
                    + $"run --machines machines.csv --data {directory} --memory 4G"
                    + (key is null || key == Path.Combine(directory, SiloNode.KeyFileName) ? "" : $" --key-file {key}")
                    + (key is null ? "" : $"\n{KeyCommands.NextSteps(key)}")
            );
    }
}
