using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Rum.Core.Council;
using Rum.Silo;
using Rum.Silo.Configuration;

namespace Rum.Cli.Planes;

/// <summary>
/// Runs the plane that a silo's settings and its cluster's record ask for, and switches when the record changes. A silo
/// on the static plane never loads Orleans.
/// </summary>
internal sealed partial class PlaneRunner(SiloNode node, ILoggerFactory loggers) : IAsyncDisposable
{
    private readonly ILogger _log = loggers.CreateLogger("Rum.Silo");
    private IPlane? _orleans;

    /// <summary>Why a silo cannot run Orleans, starting with the setting at fault; null if it can.</summary>
    public static string? Objection(SiloSettings settings)
    {
        if (settings.Self.Port + OrleansSettings.GatewayOffset > 65535)
        {
            return $"self: port {settings.Self.Port} is too high for the orleans plane, whose gateway "
                + $"uses that port + {OrleansSettings.GatewayOffset}";
        }
        return settings.Orleans.TlsCertificate.Length > 0 && OrleansTls.Check(settings.Orleans) is { } wrong
            ? $"tls-certificate: {wrong}"
            : null;
    }

    /// <summary>Begins when the silo serves pages, and runs until stopped.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        await node.Membership.Serving.WaitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        for (bool first = true; !stop.IsCancellationRequested; first = false)
        {
            PlaneChoice choice = node.Plane.Wanted;
            if (!first)
                LogSwitching(choice.Orleans ? $"orleans with clustering {choice.ProviderName}" : choice.PlaneName);
            using var switched = CancellationTokenSource.CreateLinkedTokenSource(stop);
            Task running = Start(choice, switched.Token);
            // The council learns of it with the next heartbeat.
            node.Membership.NewsSoon();
            await node.Plane.WaitForChangeAsync(choice, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await switched.CancelAsync();
            await running;
        }
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _orleans?.DisposeAsync() ?? default;

    private Task Start(PlaneChoice choice, CancellationToken stop)
    {
        if (!choice.Orleans)
        {
            node.Plane.Run(choice, carrier: null);
            return Task.CompletedTask;
        }
        string? objection =
            choice.NeedsConnection && node.Settings.Orleans.Connection.Length == 0
                ? $"connection: missing; the cluster's clustering is {choice.ProviderName}"
                : Objection(node.Settings);
        if (objection is not null)
        {
            LogCannotRun(objection);
            node.Plane.Fail(choice, $"Orleans cannot start: {objection}");
            return Task.CompletedTask;
        }
        IPlane orleans = _orleans ??= MakeOrleans();
        node.Plane.Run(choice, orleans.Carrier);
        return Task.Run(() => orleans.RunAsync(choice.Provider, stop), CancellationToken.None);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private IPlane MakeOrleans() => new OrleansPlane(node, loggers);

    [LoggerMessage(804, LogLevel.Information, "switching the control plane to {Plane}")]
    private partial void LogSwitching(string plane);

    [LoggerMessage(805, LogLevel.Warning, "Orleans cannot start: {Reason}. Commands go directly to the council")]
    private partial void LogCannotRun(string reason);
}
