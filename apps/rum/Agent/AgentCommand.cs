using System.CommandLine;
using Microsoft.Extensions.Logging;
using Rum.Cli.Commands;
using Rum.Cli.Output;
using Rum.FastPath.Agent;
using Rum.FastPath.Drivers.Dpdk;
using Rum.FastPath.Drivers.SharedMemory;
using Rum.FastPath.Linux;
using Rum.FastPath.Server;
using Rum.Silo;
using Rum.Silo.Configuration;
using Rum.Silo.Logging;

namespace Rum.Cli.Agent;

/// <summary><c>rum agent</c>.</summary>
internal static partial class AgentCommand
{
    private static readonly TimeSpan s_reportEvery = TimeSpan.FromSeconds(1);

    public static Command Build()
    {
        var command = new ExampleCommand(
            "agent",
            "Share one DPDK port among all programs of this machine, until SIGINT or SIGTERM. Programs find the "
                + "agent by themselves and need no privileges. Each option can also be set in the --config file or "
                + "as a variable such as RUM_AGENT_DPDK.",
            "rum agent --dpdk \"-a 0000:3b:00.0\"",
            "rum agent --dpdk \"--no-huge --vdev=net_af_packet0,iface=eth1,blocksz=65536,framesz=16384,framecnt=512\""
        );
        var options = new SettingOptions(command, AgentSettingsReader.Group);
        command.SetAction(
            async (parsed, _) =>
            {
                using var stop = new StopSignals();
                SettingSources sources = options.Read(parsed);
                var reader = new AgentSettingsReader(sources.Values);
                AgentSettings settings = reader.Read();
                string[] errors = [.. sources.Errors, .. reader.Errors];
                if (errors.Length > 0)
                    throw new CommandFailedException(ExitCode.Usage, string.Join("\nrum: ", errors));
                await RunAsync(settings, stop.Token);
                return ExitCode.Ok;
            }
        );
        return command;
    }

    private static async Task RunAsync(AgentSettings settings, CancellationToken stop)
    {
        using var lines = new LineLoggerProvider(settings.LogLevel, settings.LogJson);
        ILogger log = lines.CreateLogger("Rum.Agent");
        (DpdkDriver port, PortAgent agent) = Open(settings);
        EnginePlacement place = EnginePlacement.Choose(
            NumaTopology.Read(),
            Scheduling.AllowedCpus(),
            [settings.Cpu],
            port.Port.Socket
        )[0];
        var failure = new TaskCompletionSource<Exception>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var thread = new PageServerThread(new AgentServer(agent), "rum-agent", failure.SetResult, place.Cpus);
        using var links = new DpdkWatch([port], log);
        string address = DpdkPeer.Format(port.Address);
        LogStarted(log, port.Link.Group.Name, address, port.Traits.MaxPayload, settings.Socket);
        for (AgentCounters reported = default; !stop.IsCancellationRequested; )
        {
            if (await Task.WhenAny(failure.Task, Task.Delay(s_reportEvery, stop)) == failure.Task)
                throw new InvalidOperationException("The agent's forwarding thread failed.", await failure.Task);
            if (port.Disconnected)
                throw new CommandFailedException(
                    ExitCode.Failed,
                    $"the peer of DPDK port {port.Port.Name} has closed the link; start the agent again once it is back"
                );
            AgentCounters now = agent.Counters;
            if (
                (now.Programs, now.Refused, now.Violations)
                != (reported.Programs, reported.Refused, reported.Violations)
            )
                LogConnections(log, now.Programs, now.Refused, now.Violations);
            reported = now;
        }
        AgentCounters all = agent.Counters;
        LogStopped(log, all.Requests, all.RequestsInvalid, all.Replies, all.RepliesDropped);
    }

    // The socket first: a second agent must not touch the port.
    private static (DpdkDriver, PortAgent) Open(AgentSettings settings)
    {
        SharedMemoryListener? listener = null;
        try
        {
            listener = AgentSocket.Listen(settings.Socket);
            PortGroup[] ports = PortGroup.Find(settings.Dpdk, BondMode.ActiveBackup);
            if (ports.Length > 1)
                throw new DpdkException(
                    "an agent shares one bond, or ports of one driver and MTU, but there are "
                        + string.Join(" and ", ports.Select(static group => group.Name))
                        + ". Select one: --dpdk \"-a ADDRESS\""
                );
            DpdkDriver port = DpdkDriver.Open(ports[0], settings.Dpdk);
            port.JoinLink();
            return (port, new PortAgent(AgentPort.Of(port), listener));
        }
        catch (IOException e)
        {
            listener?.Dispose();
            throw new CommandFailedException(ExitCode.Failed, e.Message);
        }
    }

    [LoggerMessage(
        940,
        LogLevel.Information,
        "sharing DPDK port {Port} at {Address}, {Payload} page bytes per packet, with the programs that connect to "
            + "{Socket}"
    )]
    private static partial void LogStarted(ILogger log, string port, string address, int payload, string socket);

    [LoggerMessage(
        941,
        LogLevel.Information,
        "connections: {Open} open, {Refused} refused at the limit, {Violations} closed for corrupt rings"
    )]
    private static partial void LogConnections(ILogger log, int open, long refused, long violations);

    [LoggerMessage(
        942,
        LogLevel.Information,
        "stopped; packets from programs: {Requests} sent, {Invalid} invalid; to programs: {Replies} delivered, "
            + "{Dropped} dropped"
    )]
    private static partial void LogStopped(ILogger log, long requests, long invalid, long replies, long dropped);
}
