using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Rum;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds stores in the grid to a host.</summary>
public static class RumKeyValueServiceCollectionExtensions
{
    /// <summary>
    /// Adds an <see cref="IDistributedCache"/> whose entries live in RUM's silos, on the client that
    /// <c>AddRumClient</c> added before. It is opened as the host starts; one process at a time has the cache of a
    /// name.
    /// </summary>
    public static IServiceCollection AddRumDistributedCache(
        this IServiceCollection services,
        Action<RumKeyValueStoreOptions>? configure = null
    )
    {
        var options = new RumKeyValueStoreOptions { Name = "cache" };
        configure?.Invoke(options);
        services.TryAddSingleton(provider => new Opener(provider, options));
        services.AddHostedService(static provider => provider.GetRequiredService<Opener>());
        services.TryAddSingleton<IDistributedCache>(static provider => new RumDistributedCache(() =>
            provider.GetRequiredService<Opener>().Store
        ));
        return services;
    }

    private sealed class Opener(IServiceProvider provider, RumKeyValueStoreOptions options)
        : IHostedLifecycleService,
            IAsyncDisposable
    {
        private RumKeyValueStore? _store;

        public RumKeyValueStore Store =>
            _store ?? throw new InvalidOperationException("The cache is not available until the host has started.");

        // Services start in the order they were added: the client is there, the web server not yet.
        public async Task StartAsync(CancellationToken cancellationToken) =>
            _store = await RumKeyValueStore
                .OpenAsync(
                    provider.GetRequiredService<RumClient>(),
                    options,
                    provider.GetService<ILoggerFactory>(),
                    cancellationToken
                )
                .ConfigureAwait(false);

        public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        // Before the client is disposed, which ends its session.
        public Task StoppingAsync(CancellationToken cancellationToken) => DisposeAsync().AsTask();

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public async ValueTask DisposeAsync()
        {
            if (Interlocked.Exchange(ref _store, null) is { } store)
                await store.DisposeAsync().ConfigureAwait(false);
        }
    }
}
