using System.CommandLine;
using Rum.Cli.Commands;
using Rum.Cli.Output;
using Rum.Core.Council;
using Rum.FastPath.Linux;
using Rum.Silo;
using Command = System.CommandLine.Command;

namespace Rum.Cli.Disks;

/// <summary><c>rum swap</c>: remote memory as this machine's swap.</summary>
internal static class SwapCommands
{
    private const int PriorityDefault = 100;

    public static Command Build() => new("swap", "Use remote memory as this machine's swap") { BuildOn(), BuildOff() };

    private static ExampleCommand BuildOn()
    {
        var size = new Option<string?>("--size")
        {
            Description = "The size of the swap space, which is reserved on the silos",
            HelpName = "size",
            Required = true,
        };
        var copies = new Option<int?>("--copies")
        {
            Description = "Copies of each page, 1 to 5 (default: at least 2, where the cluster can hold them)",
            HelpName = "n",
        };
        var priority = new Option<int?>("--priority")
        {
            Description = $"Swap with a higher priority is used first, 0 to 32767 (default: {PriorityDefault})",
            HelpName = "n",
        };
        var cluster = new ClusterOptions();
        var command = new ExampleCommand("on", "Start the swap server, and swap to it", "rum swap on --size 64G")
        {
            size,
            copies,
            priority,
            cluster.Machines,
        };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                long bytes = NbdServer.Bytes(parsed, size);
                int? requested = NbdServer.Copies(parsed, copies);
                int rank = parsed.GetValue(priority) ?? PriorityDefault;
                if (rank is < 0 or > short.MaxValue)
                    throw new CommandFailedException(ExitCode.Usage, $"--priority must be 0 to {short.MaxValue}");
                SwapPlan plan;
                using (CommandCouncil council = cluster.OpenCouncil(parsed, cancellation))
                {
                    ClusterStatus status = (await council.AskAsync<StatusAnswer>(new Describe())).Status;
                    plan = SwapPlan.For(status, BootId.Value, bytes, requested);
                }
                RequireRoot();
                if (plan.Warning is not null)
                    Console.Error.WriteLine($"rum: warning: {plan.Warning}");
                NbdServer.Become(
                    [
                        "swap-on",
                        NbdServer.Text(bytes),
                        NbdServer.Flags(plan.Copies, sparse: false),
                        NbdServer.Text(rank),
                    ],
                    parsed.GetValue(cluster.Machines),
                    new Dictionary<string, string?>
                    {
                        // Other transports depend on processes of this machine, which can be swapped out.
                        ["RUM_TRANSPORT"] = "udp",
                        // The library's collector then reuses a little locked memory instead of asking for more.
                        ["DOTNET_GCgen0size"] = "100000",
                    }
                );
            }
        );
        return command;
    }

    private static ExampleCommand BuildOff()
    {
        var command = new ExampleCommand(
            "off",
            "Read all swapped pages back, and stop the swap server",
            "rum swap off"
        );
        command.SetAction(_ =>
        {
            RequireRoot();
            NbdServer.Become(["swap-off"], null);
        });
        return command;
    }

    private static void RequireRoot()
    {
        if (HostIdentity.UserId != 0)
            throw new CommandFailedException(ExitCode.Failed, "only root can change the machine's swap; use sudo");
    }
}
