using Microsoft.Extensions.Logging;
using Rum.Grains.Placement;
using Rum.Grains.Sessions;
using Rum.Silo;

namespace Rum.Grains.Hosting;

/// <summary>Opens the gateway when this Orleans silo takes calls, and closes it before it stops taking them.</summary>
internal sealed class GatewayOpener(
    GrainGateway gateway,
    IGrainFactory grains,
    IClusterMembershipService membership,
    SiloNode node,
    GrainCouncil council,
    SessionHomes homes,
    ILogger<GatewayOpener> log
) : ILifecycleParticipant<ISiloLifecycle>
{
    private static readonly TimeSpan PatienceMax = TimeSpan.FromSeconds(1);

    private GrainLink? _opened;

    /// <inheritdoc/>
    public void Participate(ISiloLifecycle lifecycle) =>
        lifecycle.Subscribe(
            nameof(GatewayOpener),
            ServiceLifecycleStage.Active + 1,
            _ =>
            {
                // A command may meet two silos that wait for a grain, and should not outlast the failure timeout.
                TimeSpan patience = node.Settings.Suspect / 2;
                patience = patience < PatienceMax ? patience : PatienceMax;
                _opened = new GrainLink(grains, ActiveSilos, patience, log)
                {
                    Heartbeats = new HeartbeatRelay(council, grains, homes, patience),
                };
                gateway.Open(_opened);
                return Task.CompletedTask;
            },
            _ =>
            {
                if (_opened is not null)
                    gateway.Close(_opened);
                return Task.CompletedTask;
            }
        );

    private IEnumerable<SiloAddress> ActiveSilos() =>
        membership
            .CurrentSnapshot.Members.Values.Where(static silo => silo.Status == SiloStatus.Active)
            .Select(static silo => silo.SiloAddress);
}

/// <summary>Runs a silo of RUM inside of an Orleans silo: from before it joins until after it has left.</summary>
internal sealed class CohostedSilo(SiloNode node, GrainCallCounters counters, ILoggerFactory loggers)
    : ILifecycleParticipant<ISiloLifecycle>
{
    private readonly CancellationTokenSource _leave = new();
    private Task _running = Task.CompletedTask;

    /// <inheritdoc/>
    public void Participate(ISiloLifecycle lifecycle) =>
        lifecycle.Subscribe(nameof(CohostedSilo), ServiceLifecycleStage.First, StartAsync, StopAsync);

    private async Task StartAsync(CancellationToken cancellation)
    {
        counters.PublishTo(node.Metrics);
        await node.StartAsync(loggers, cancellation);
        var serving = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _running = node.RunAsync(serving.SetResult, _leave.Token);
        await (await Task.WhenAny(serving.Task, _running)).WaitAsync(cancellation);
    }

    private async Task StopAsync(CancellationToken cancellation)
    {
        await _leave.CancelAsync();
        await _running;
    }
}
