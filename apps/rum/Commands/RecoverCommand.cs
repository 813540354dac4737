using System.Collections.Concurrent;
using System.CommandLine;
using System.Net;
using Rum.Cli.Output;
using Rum.Core.Council;
using Rum.Silo.Council;
using Rum.Silo.Reporting;
using Rum.Silo.Storage;
using Command = System.CommandLine.Command;

namespace Rum.Cli.Commands;

/// <summary><c>rum recover</c>: a cluster whose council has lost its majority for good goes on from one disk.</summary>
internal static class RecoverCommand
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5),
        SiloPatience = TimeSpan.FromSeconds(2);

    public static Command Build()
    {
        var accept = new Option<bool>("--accept-loss")
        {
            Description = "Required: accept the loss of changes that only the lost members had",
        };
        var data = new Option<string>("--data")
        {
            Description = "Data directory of the council member to recover from; its silo must be stopped",
            HelpName = "directory",
            Required = true,
        };
        var cluster = new Option<Guid>("--cluster")
        {
            Description = "The cluster's id from rum status, as a safeguard against recovering the wrong cluster",
            HelpName = "id",
            Required = true,
        };
        var machines = new Option<string>("--machines")
        {
            Description = "The machines file, used to verify that no quorum answers",
            HelpName = "file",
            Required = true,
        };
        var json = new Option<bool>("--json") { Description = "Print JSON" };
        var command = new ExampleCommand(
            "recover",
            "Recover from the permanent loss of the council's quorum by starting a new generation "
                + "from one member's disk. Sessions are closed; named segments remain.",
            "rum recover --accept-loss --data /var/lib/rum --machines machines.csv "
                + "--cluster 6d0f2c1e-8f4b-4c1e-9d2a-0b6c5a4f3e21"
        )
        {
            accept,
            data,
            cluster,
            machines,
            json,
        };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                if (!parsed.GetValue(accept))
                    throw new CommandFailedException(
                        ExitCode.Usage,
                        "recovery discards changes that only the lost members had, and their data "
                            + "directories can never rejoin; add --accept-loss to continue"
                    );
                await RefuseWhileAnsweredAsync(parsed.GetRequiredValue(machines), cancellation);
                string directory = parsed.GetRequiredValue(data);
                try
                {
                    (uint generation, ulong decree) = CouncilStore.Recover(
                        directory,
                        parsed.GetRequiredValue(cluster),
                        Console.Error.WriteLine,
                        await ServedViewAsync(parsed.GetRequiredValue(machines), cancellation)
                    );
                    if (parsed.GetValue(json))
                        Report.Json(new DoneReport("recover", $"{generation}"), ReportJson.Default.DoneReport);
                    else
                    {
                        Console.WriteLine(
                            $"Generation {generation} of cluster {parsed.GetRequiredValue(cluster)} "
                                + $"continues from log index {decree}, with the silo of {directory} as its "
                                + $"only council member. Start that silo now.\nThe data directories of the "
                                + $"other former members are obsolete: empty them before you start their "
                                + $"silos."
                        );
                    }
                }
                catch (CouncilStoreException e)
                {
                    throw new CommandFailedException(ExitCode.Failed, e.Message);
                }
            }
        );
        return command;
    }

    /// <summary>
    /// The newest view that a silo still serves, null for none: it may know of shards that moved in decrees which the
    /// seat lacks.
    /// </summary>
    private static async Task<ClusterView?> ServedViewAsync(string machines, CancellationToken cancellation)
    {
        var together = new ParallelOptions { MaxDegreeOfParallelism = 32, CancellationToken = cancellation };
        var views = new ConcurrentBag<ClusterView>();
        await Parallel.ForEachAsync(ClusterOptions.ReadMachines(machines).Machines, together, async (machine, stop) =>
        {
            using var silo = new RemoteCouncil(machine.Endpoint, SiloPatience);
            try
            {
                if (await silo.AskAsync(new GetServedView(), stop) is ViewAnswer { View: { } view })
                    views.Add(view);
            }
            catch (CouncilUnreachableException)
            {
                // It has ended.
            }
        });
        return views.MaxBy(static view => view.Decree);
    }

    private static async Task RefuseWhileAnsweredAsync(string machines, CancellationToken cancellation)
    {
        IPEndPoint[] addresses =
        [
            .. ClusterOptions.ReadMachines(machines).Machines.Select(machine => machine.Endpoint),
        ];
        using var council = new RemoteCouncil(addresses, Patience);
        try
        {
            // Only a leader whom a majority follows answers this.
            if (await council.AskAsync(new Describe(), cancellation) is StatusAnswer answer)
                throw new CommandFailedException(
                    ExitCode.Failed,
                    $"a majority of the council answers (log index {answer.Decree}), so recovery is "
                        + $"not needed. Nothing was changed."
                );
        }
        catch (CouncilUnreachableException)
        {
            // As it should be.
        }
    }
}
