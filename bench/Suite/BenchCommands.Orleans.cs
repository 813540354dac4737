using System.CommandLine;
using Rum.Cli.Commands;
using Rum.Cli.Output;
using Command = System.CommandLine.Command;

namespace Rum.Bench;

/// <content><c>rum-bench orleans</c>.</content>
internal static partial class BenchCommands
{
    private static void AddOrleans(Command bench)
    {
        var command = new ExampleCommand(
            "orleans",
            "Benchmark the grain calls of an Orleans client against a running silo",
            "rum-bench orleans --machines machines.csv --http 127.0.0.1:7480"
        );
        var machines = new Option<string>("--machines")
        {
            Description = "File that lists the cluster's silos, one per line: ip[:port],mac",
            HelpName = "file",
            Required = true,
        };
        var http = new Option<string>("--http")
        {
            Description = "HTTP address of the council's leader",
            HelpName = "ip:port",
            Required = true,
        };
        Option<string> peers = PeersOption();
        foreach (Option option in new Option[] { machines, http, peers })
            command.Options.Add(option);
        command.SetAction(
            (parsed, _) =>
                OrleansCalls.RunAsync(
                    ClusterOptions
                        .ReadMachines(parsed.GetRequiredValue(machines))
                        .Machines.Select(machine => machine.Endpoint),
                    parsed.GetRequiredValue(http),
                    parsed.GetValue(peers)!
                )
        );
        bench.Subcommands.Add(command);
    }
}
