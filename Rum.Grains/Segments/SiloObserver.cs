using Microsoft.Extensions.Logging;
using Rum.Core;
using Rum.Core.Council;
using Rum.Grains.Watching;
using Rum.Silo;
using Rum.Silo.Control;

namespace Rum.Grains.Segments;

/// <summary>Observes segments' grains for the programs that watch names at this silo. Any thread.</summary>
internal sealed partial class SiloObserver(SiloNode node, IGrainFactory grains, ILogger<SiloObserver> log)
    : ISegmentObserver,
        INameGrains,
        ILifecycleParticipant<ISiloLifecycle>
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(1);

    private ISegmentObserver? _reference;

    /// <inheritdoc/>
    public void Participate(ISiloLifecycle lifecycle) =>
        lifecycle.Subscribe(nameof(SiloObserver), ServiceLifecycleStage.Active + 1, StartAsync, StopAsync);

    /// <inheritdoc/>
    public async Task<NameNotice?> SubscribeAsync(WatchedName name, ulong atLeast)
    {
        if (name.Key == UInt128.Zero || node.Plane.Carrier is null)
            return null;
        try
        {
            ISegmentObserver self = LazyInitializer.EnsureInitialized(ref _reference, () =>
                grains.CreateObjectReference<ISegmentObserver>(this)
            );
            var grain = grains.GetGrain<IWatchedSegment>(GrainKeys.OfSegment(new SegmentKey(name.Key), default));
            return (await grain.SubscribeAsync(self, name.Asker.Value, atLeast).WaitAsync(CallTimeout))?.ToNotice();
        }
        // Whatever a grain call throws, the silo can follow the name by itself.
        catch (Exception e)
        {
            LogNotSubscribed(e.Message);
            return null;
        }
    }

    /// <inheritdoc/>
    public Task ChangedAsync(SegmentNotice notice)
    {
        node.Watchers.Notify(notice.ToName(), notice.ToNotice());
        return Task.CompletedTask;
    }

    private Task StartAsync(CancellationToken cancellation)
    {
        node.Watchers.Attach(this);
        return Task.CompletedTask;
    }

    private Task StopAsync(CancellationToken cancellation)
    {
        node.Watchers.Detach(this);
        return Task.CompletedTask;
    }

    [LoggerMessage(888, LogLevel.Debug, "no grain took the subscription to a name: {Reason}")]
    private partial void LogNotSubscribed(string reason);
}
