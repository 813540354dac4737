using Rum.Grains.Tests.Processes;

namespace Rum.Grains.Tests;

/// <summary>The assembly's shared silo. Its clients' commands go through an Orleans client.</summary>
public sealed class OrleansSilo : Client.Tests.Silo
{
    private readonly OrleansProcesses _silos = new(1);
    private OrleansControlPlane? _plane;
    private RumClientOptions? _options;

    /// <summary>The machines file that names it.</summary>
    public override string Machines => _silos.Cluster.Machines;

    internal OrleansProcesses Processes => _silos;

    /// <summary>Settings for most tests: a cache that is far smaller than what they use.</summary>
    public override RumClientOptions Options => _options! with { };

    public override async ValueTask InitializeAsync()
    {
        _silos.Cluster.Start(0);
        await _silos.Cluster.ReadyAsync(0);
        _plane = new OrleansControlPlane(await _silos.ConnectAsync());
        _options = await _plane.PrepareAsync(new RumClientOptions { CacheBytes = 4 << 20 });
    }

    /// <summary>Stops the silo's process in its tracks; whoever disposes the result lets it go on.</summary>
    public override IDisposable Stall() => _silos.Cluster.Silo(0).Stall();

    public override async ValueTask DisposeAsync()
    {
        if (_plane is not null)
            await _plane.DisposeAsync();
        await _silos.DisposeAsync();
    }
}
