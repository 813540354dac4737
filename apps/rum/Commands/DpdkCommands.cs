using System.CommandLine;
using Rum.Cli.Output;
using Rum.FastPath.Drivers.Dpdk;

namespace Rum.Cli.Commands;

/// <summary><c>rum dpdk</c>.</summary>
internal static class DpdkCommands
{
    public static Command Build() => new("dpdk", "Check this machine for the DPDK transport") { BuildCheck() };

    private static ExampleCommand BuildCheck()
    {
        var start = new Option<string?>("--start")
        {
            Description = "Also start DPDK with these EAL arguments and list its ports",
            HelpName = "arguments",
        };
        var command = new ExampleCommand(
            "check",
            "Check the DPDK library, huge pages, IOMMU, VFIO, NICs and NUMA, and print the commands "
                + "that fix problems. Changes nothing.",
            "rum dpdk check",
            "rum dpdk check --start \"--no-huge --vdev=net_vhost0,iface=/tmp/rum.vhost,queues=1\""
        );
        command.Options.Add(start);
        command.SetAction(parsed => Check(parsed.GetValue(start)));
        return command;
    }

    private static int Check(string? arguments)
    {
        bool good = true;
        foreach (CheckResult result in new HostCheck().Run())
            good &= CheckLines.Print(result);
        if (arguments is not null)
            good &= Start(arguments);
        Console.WriteLine(
            good
                ? "DPDK can be used here; see docs/operating/dpdk.md."
                : "DPDK cannot be used here yet: run the commands above."
        );
        return good ? ExitCode.Ok : ExitCode.Failed;
    }

    private static bool Start(string arguments)
    {
        try
        {
            DpdkOptions options = DpdkOptions.Parse(arguments);
            PortGroup[] groups = PortGroup.Find(options);
            bool good = CheckLines.Print(
                new CheckResult(
                    "start",
                    CheckState.Good,
                    $"DPDK runs with {groups.Length} ports ({string.Join(' ', Eal.Arguments)})"
                )
            );
            foreach (PortGroup group in groups)
            {
                using DpdkDriver driver = DpdkDriver.Open(group, options);
                DpdkPort port = driver.Port;
                driver.JoinLink();
                good &= CheckLines.Print(
                    new CheckResult(
                        $"port {group.Name}",
                        port.InMemory || driver.Link.IsUp ? CheckState.Good : CheckState.Bad,
                        $"{port.DriverName}, {DpdkPeer.Format(driver.Address)}, MTU {port.Mtu}, "
                            + $"{port.Queues} queues, link {(driver.Link.IsUp ? "up" : "down")}, "
                            + $"NUMA node {port.Socket}, "
                            + (driver.WaitDescriptor < 0 ? "polled" : "supports blocking waits")
                            + (port.SendsFromPlace ? ", sends pages without a copy" : ", copies pages to send them")
                    )
                );
            }
            return good;
        }
        catch (DpdkException e)
        {
            return CheckLines.Print(new CheckResult("start", CheckState.Bad, e.Message));
        }
    }
}
