using Rum.Core;
using Rum.FastPath.Agent;
using Rum.FastPath.Drivers.Dpdk;
using Rum.FastPath.Tracing;
using Rum.Pager.Bypass;
using Rum.Pager.Common;

namespace Rum.Pager.Session;

/// <summary>Opens the ports that a program's settings name.</summary>
internal static class BypassPorts
{
    /// <summary>Null: pages go through the kernel. Throws <see cref="CallException"/> if a port cannot start.</summary>
    public static BypassRoutes? Open(ClientSettings settings, BypassOptions options, out StageTrace? trace)
    {
        trace = null;
        if (!settings.OwnsPort)
            return OpenAgent(settings, options);
        try
        {
            DpdkOptions dpdk = DpdkOptions.Parse(settings.Dpdk);
            var ways = new DpdkWays(dpdk, isShared: PagerCount.MayHaveWorkers(settings));
            trace = ways.Trace;
            var routes = new BypassRoutes(ways.Ports, options);
            if (EalArguments.SetsLogLevel(dpdk.Eal))
                Array.ForEach(DpdkMessages.Take(), static line => Host.Say($"rum: DPDK: {line}"));
            return routes;
        }
        catch (DpdkException e)
        {
            throw new CallException(
                RumError.BadConfiguration,
                $"RUM_TRANSPORT=dpdk, RUM_DPDK='{settings.Dpdk}': {e.Message}"
            );
        }
    }

    /// <summary>
    /// The port of the machine's agent, which may be restarting. Null if no agent has run here, so that other machines
    /// pay nothing.
    /// </summary>
    public static BypassRoutes? OpenAgent(ClientSettings settings, BypassOptions options) =>
        settings is { Transport: "auto", Agent: { } socket } && Directory.Exists(Path.GetDirectoryName(socket))
            ? new BypassRoutes([new AgentClientPort(socket)], options)
            : null;
}
