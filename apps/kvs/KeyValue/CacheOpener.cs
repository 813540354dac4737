using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Rum.KeyValue;

/// <summary>
/// Opens the store of a host's cache at the start, and again for the first call after it was lost. Any thread.
/// </summary>
internal sealed partial class CacheOpener(IServiceProvider provider, RumKeyValueStoreOptions options)
    : IHostedLifecycleService,
        IAsyncDisposable
{
    private readonly ILoggerFactory _loggers = provider.GetService<ILoggerFactory>() ?? NullLoggerFactory.Instance;
    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _gate = new();
    private volatile Opened? _opened;
    private Task<RumKeyValueStore>? _opening;

    /// <summary>The store, or the failure of one attempt to open it, which all callers share.</summary>
    public ValueTask<RumKeyValueStore> StoreAsync(CancellationToken cancellationToken)
    {
        if (_opened is { IsLost: false } opened)
            return new(opened.Store);
        lock (_gate)
        {
            if (_opening is null || _stop.IsCancellationRequested)
                throw new InvalidOperationException("The cache is available only while the host runs.");
            if (_opening.IsCompleted && _opened is not { IsLost: false })
                _opening = Task.Run(() => OpenAsync(_stop.Token), CancellationToken.None);
            return new(_opening.WaitAsync(cancellationToken));
        }
    }

    // Services start in the order they were added: the client is there, the web server not yet.
    public Task StartAsync(CancellationToken cancellationToken)
    {
        lock (_gate)
            return _opening = Task.Run(() => OpenAsync(cancellationToken), CancellationToken.None);
    }

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    // Before the client is disposed, which ends its session.
    public Task StoppingAsync(CancellationToken cancellationToken) => DisposeAsync().AsTask();

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        Task opening;
        lock (_gate)
            opening = _opening ?? Task.CompletedTask;
        await opening.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await CloseAsync().ConfigureAwait(false);
    }

    private async Task CloseAsync()
    {
        if (Interlocked.Exchange(ref _opened, null) is not { } opened)
            return;
        await opened
            .Store.DisposeAsync()
            .AsTask()
            .ConfigureAwait(opened.IsLost ? ConfigureAwaitOptions.SuppressThrowing : ConfigureAwaitOptions.None);
    }

    private async Task<RumKeyValueStore> OpenAsync(CancellationToken cancellationToken)
    {
        var lostPages = _opened?.Store.LostBecause as ShardLostException;
        await CloseAsync().ConfigureAwait(false);
        RumClient client = provider.GetRequiredService<RumClient>();
        RumKeyValueStore? store = null;
        try
        {
            if (lostPages is null)
                store = await Open().ConfigureAwait(false);
        }
        catch (ShardLostException lost)
        {
            lostPages = lost;
        }
        if (store is null)
        {
            LogEmptied(_loggers.CreateLogger("Rum.KeyValue"), options.Name, lostPages!.Message);
            await client.DeleteDirectoryAsync(options.Directory, cancellationToken).ConfigureAwait(false);
            store = await Open().ConfigureAwait(false);
        }
        _opened = new Opened(store, client.SessionLost);
        return store;

        ValueTask<RumKeyValueStore> Open() => RumKeyValueStore.OpenAsync(client, options, _loggers, cancellationToken);
    }

    [LoggerMessage(7020, LogLevel.Warning, "The silos have lost pages of the cache '{Name}'; it starts empty: {Cause}")]
    private static partial void LogEmptied(ILogger logger, string name, string cause);

    // The client hears of a lost session before the store's next write does.
    private sealed record Opened(RumKeyValueStore Store, CancellationToken SessionLost)
    {
        public bool IsLost => Store.Lost.IsCancellationRequested || SessionLost.IsCancellationRequested;
    }
}
