using Microsoft.Extensions.Logging;
using Rum.Core.Council;
using Rum.Silo;

namespace Rum.Cli.Planes;

/// <summary>
/// Runs the plane that a silo's settings and its cluster's record ask for, and switches when the record changes. A silo
/// on the static plane never loads Orleans.
/// </summary>
internal sealed partial class PlaneRunner(SiloNode node, ILoggerFactory loggers) : IAsyncDisposable
{
    private readonly ILogger _log = loggers.CreateLogger("Rum.Silo");
    private IPlane? _orleans;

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
                : PlaneCatalog.Objection(node.Settings);
        if (objection is not null)
        {
            LogCannotRun(objection);
            node.Plane.Fail(choice, $"Orleans cannot start: {objection}");
            return Task.CompletedTask;
        }
        IPlane orleans = _orleans ??= PlaneCatalog.MakeOrleans(node, loggers);
        node.Plane.Run(choice, orleans.Carrier);
        return Task.Run(() => orleans.RunAsync(choice.Provider, stop), CancellationToken.None);
    }

    [LoggerMessage(804, LogLevel.Information, "switching the control plane to {Plane}")]
    private partial void LogSwitching(string plane);

    [LoggerMessage(805, LogLevel.Warning, "Orleans cannot start: {Reason}. Commands go directly to the council")]
    private partial void LogCannotRun(string reason);
}
