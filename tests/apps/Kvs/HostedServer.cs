using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Rum.KeyValue;
using Rum.KeyValue.Devices;

namespace Rum.Tests;

/// <summary>A server within the test's process, where its engine can be reached.</summary>
internal sealed class HostedServer : IAsyncDisposable
{
    private readonly IAsyncDisposable[] _parts;

    private HostedServer(RumClient client, RumDirectory files, SiloStore store, long memory, Version? version)
    {
        Server = new KeyValueServer(
            new KeyValueServerOptions
            {
                Addresses = [new(IPAddress.Loopback, Port)],
                Memory = memory,
                RedisVersion = version,
                Devices = store,
            },
            NullLoggerFactory.Instance
        );
        (Store, Files) = (store, files);
        _parts = [Server, store, files, client];
        Server.Start();
    }

    public int Port { get; } = Ports.Free();

    public KeyValueServer Server { get; }

    public SiloStore Store { get; }

    public RumDirectory Files { get; }

    public static async Task<HostedServer> StartAsync(
        SharedSilo silo,
        string name,
        long memory,
        Version? version = null
    )
    {
        RumClient client = await RumClient.ConnectAsync(
            new RumClientOptions
            {
                Machines = silo.Machines,
                CacheBytes = RumClientOptions.MinCacheBytes,
                Faults = RumFaults.Inline,
            }
        );
        RumDirectory files = await client.OpenDirectoryAsync(name);
        SiloStore store = await SiloStore.OpenAsync(files, TimeSpan.FromSeconds(10), NullLogger.Instance);
        return new HostedServer(client, files, store, memory, version);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (IAsyncDisposable part in _parts)
            await part.DisposeAsync();
    }
}
