using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Rum.Silo;
using Rum.Silo.Configuration;

namespace Rum.Cluster.Tests.Names;

/// <summary>Silos in this process that keep their disks but not their addresses. Each has its own DNS.</summary>
internal sealed class MovingSilos(int count) : IAsyncDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly int _port = Ports.Free();
    private readonly Running?[] _silos = new Running?[count];
    private readonly int[][] _dns = new int[count][];

    public SiloNode this[int silo] => _silos[silo]!.Node;

    public IPEndPoint Address(int host) => new(IPAddress.Parse($"127.0.2.{host}"), _port);

    /// <summary>Sets the hosts that the service's name has for one silo.</summary>
    public void Resolve(int silo, params int[] hosts) => Volatile.Write(ref _dns[silo], hosts);

    public void Start(int silo, int host, int[] dns, bool init = false)
    {
        Resolve(silo, dns);
        var settings = new SiloSettings
        {
            Self = Address(host),
            Silos = [.. dns.Select(Address)],
            HasNames = true,
            ResolveSilos = () => Volatile.Read(ref _dns[silo]).Select(Address),
            Name = $"silo-{silo}",
            Memory = 1 << 20,
            Transport = SiloTransport.Udp,
            Init = init,
            DataDirectory = _directory.File($"data-{silo}"),
        };
        SiloNode node = SiloNode.Create(settings, NullLoggerFactory.Instance);
        var stop = new CancellationTokenSource();
        _silos[silo] = new Running(node, stop, node.Membership.RunAsync(stop.Token));
    }

    /// <summary>Stops all silos without telling the council, as a power cut does.</summary>
    public async Task StopAllAsync()
    {
        foreach (Running silo in _silos.OfType<Running>())
        {
            await silo.Stop.CancelAsync();
            await silo.Runs;
            await silo.Node.DisposeAsync();
            silo.Stop.Dispose();
        }
        Array.Clear(_silos);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAllAsync();
        _directory.Dispose();
    }

    private sealed record Running(SiloNode Node, CancellationTokenSource Stop, Task Runs);
}
