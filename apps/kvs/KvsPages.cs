using Microsoft.Extensions.Logging;
using Rum.KeyValue;
using Rum.KeyValue.Devices;
using Rum.Servers;

namespace Rum.Kvs;

/// <summary>What the web pages of a server say.</summary>
internal sealed class KvsPages : IAsyncDisposable
{
    private readonly SiloStore _store;
    private readonly ServerPages _pages;
    private volatile KeyValueServer? _serving;

    public KvsPages(ServerSettings settings, SiloStore store, ILoggerFactory loggers)
    {
        _store = store;
        _pages = new ServerPages(
            KvsProgram.Name,
            settings,
            State,
            () => _serving!.ReadCounters(),
            KvsMetrics.All,
            loggers
        );
    }

    /// <summary>Listens. Throws when the address can't be had.</summary>
    public Task StartAsync(CancellationToken stop) => _pages.StartAsync(stop);

    /// <summary>Says that clients can come.</summary>
    public void Ready(KeyValueServer server) => _serving = server;

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _pages.DisposeAsync();

    private string Trouble =>
        _serving is null ? $"loading the store, {_store.Counters.BytesRead >> 20} MiB so far"
        : !_store.Pulse.IsFresh ? "the silos do not answer"
        : _store.Room.IsFull ? "the silos are full: writes are refused"
        : "";

    // Full silos make it no less ready: reads go on.
    private ServerState State() =>
        new(_serving is not null, _serving is not null && _store.Pulse.IsFresh, Trouble, _store.Pulse.StaleFor);
}
