using Microsoft.Extensions.DependencyInjection;
using Orleans.Dashboard;
using Rum.Grains.Dashboard;

namespace Rum.Cli.Planes;

/// <summary>
/// Runs the dashboard's metric collection only while the dashboard is open. By itself it collects all of Orleans'
/// instruments every second, and has every message update them. Any thread.
/// </summary>
internal sealed class DashboardSleep(ILifecycleParticipant<ISiloLifecycle> collector, MemoryCounters counters)
    : IIncomingGrainCallFilter,
        IDisposable
{
    // The collector exports once a second, the first time a second after its start.
    private static readonly TimeSpan FirstExport = TimeSpan.FromMilliseconds(1200);
    private static readonly TimeSpan AwakeFor = TimeSpan.FromMinutes(1);
    private const int ExportsAwaitedMax = 3;

    private readonly Lock _gate = new();
    private Timer? _timer;
    private Task? _awake;

    /// <summary>Adds Orleans' dashboard without its log stream, which would not contain the silo's own lines.</summary>
    public static void AddTo(ISiloBuilder silo)
    {
        IServiceCollection services = silo.Services;
        int first = services.Count;
        silo.AddDashboard(static options => options.HideTrace = true);
        // The first participant that AddDashboard registers is the one that starts the collection.
        ServiceDescriptor collector = services
            .Skip(first)
            .First(static service => service.ServiceType == typeof(ILifecycleParticipant<ISiloLifecycle>));
        services.Remove(collector);
        services.AddSingleton<IIncomingGrainCallFilter>(provider => new DashboardSleep(
            (ILifecycleParticipant<ISiloLifecycle>)collector.ImplementationFactory!(provider),
            provider.GetRequiredService<MemoryCounters>()
        ));
    }

    /// <inheritdoc/>
    public Task Invoke(IIncomingGrainCallContext context) =>
        context.Grain is GrainService && context.MethodName == "GetCounters" ? AnswerAsync(context) : context.Invoke();

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_gate)
            _timer?.Dispose();
    }

    private async Task AnswerAsync(IIncomingGrainCallContext context)
    {
        Task awake;
        lock (_gate)
        {
            awake = _awake ??= Task.Run(WakeAsync);
            _timer ??= new Timer(_ => Sleep());
            _timer.Change(AwakeFor, Timeout.InfiniteTimeSpan);
        }
        await awake;
        await context.Invoke();
    }

    private async Task WakeAsync()
    {
        await counters.RefreshAsync();
        var start = new ImmediateStart();
        collector.Participate(start);
        await start.Started;
        // On a busy machine the first export is late.
        long before = counters.Collections;
        await Task.Delay(FirstExport);
        for (int i = 1; i < ExportsAwaitedMax && counters.Collections == before; i++)
            await Task.Delay(FirstExport);
    }

    private void Sleep()
    {
        lock (_gate)
        {
            _awake = null;
            // Ends the collection; the next start makes a new one.
            ((IDisposable)collector).Dispose();
        }
    }

    private sealed class ImmediateStart : ISiloLifecycle, IDisposable
    {
        public Task Started { get; private set; } = Task.CompletedTask;

        public int HighestCompletedStage => ServiceLifecycleStage.Active;

        public int LowestStoppedStage => int.MaxValue;

        public IDisposable Subscribe(string observerName, int stage, ILifecycleObserver observer)
        {
            Started = observer.OnStart();
            return this;
        }

        public void Dispose() { }
    }
}
