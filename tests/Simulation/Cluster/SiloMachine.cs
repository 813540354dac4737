using Rum.FastPath.Drivers;
using Rum.Simulation.Client;
using Rum.Simulation.Pages;
using Rum.Simulation.Recovery;
using Rum.Tests.Simulated;

namespace Rum.Simulation.Cluster;

/// <summary>A machine with a silo: its clock, its disk and its addresses stay; processes come and go.</summary>
internal sealed class SiloMachine : IDisposable
{
    private readonly ISiloHost _cluster;

    public SiloMachine(ISiloHost cluster, string name, MachineClock clock)
    {
        (_cluster, Name, Clock) = (cluster, name, clock);
        World world = cluster.World;
        (Pages, Letters) = (world.Network.CreateEndpoint(), world.Network.CreateEndpoint());
        world.Addresses[Endpoint] = Pages.Address;
    }

    public string Name { get; }

    public MachineClock Clock { get; }

    public string Rack { get; init; } = "";

    public string Host { get; init; } = "";

    /// <summary>What it offers. Its pool has 4 MiB in any case.</summary>
    public long Capacity { get; init; } = ClusterScenario.Capacity;

    /// <summary>As ip:port in earnest.</summary>
    public string Endpoint => $"sim:{Pages.Number}";

    /// <summary>Where the silo is reached.</summary>
    public SimulatedDriver Pages { get; }

    /// <summary>Where its seat writes from.</summary>
    public SimulatedDriver Letters { get; }

    /// <summary>Asks the council elsewhere; made when the addresses of all are known.</summary>
    public SimulatedLine Line { get; private set; } = null!;

    /// <summary>Where snapshots are kept, and what makes them reaches others by; null: nobody makes any.</summary>
    public SnapshotPost? Snapshots { get; private set; }

    /// <summary>Null: its snapshots are on a real disk, and it takes no part in recovery.</summary>
    public SimulatedRecovery? Recovery { get; set; }

    /// <summary>The seat in its data directory; null: it is empty.</summary>
    public SeatDisk? Disk { get; set; }

    /// <summary>The process that runs; null: none.</summary>
    public SiloProcess? Process { get; private set; }

    /// <summary>How much longer each sync takes.</summary>
    public long SlowNs { get; set; }

    /// <summary>Its disk takes nothing until then.</summary>
    public long FullUntilNs { get; set; }

    /// <summary>Nothing of it runs until then.</summary>
    public long PausedUntilNs { get; set; }

    /// <summary>It may be missed, or just be taken for dead, until then.</summary>
    public long DoubtfulUntilNs { get; set; }

    /// <summary>A copy of its data directory that somebody made; null: none.</summary>
    public SeatDisk? Backup { get; set; }

    /// <summary>Its directory was put back from a copy: the others must notice what it has forgotten.</summary>
    public bool RolledBack { get; set; }

    /// <summary>What a part of a network that is cut off has to be told apart by.</summary>
    public IReadOnlyList<int> Endpoints =>
        [
            Pages.Number,
            Letters.Number,
            Line.Number,
            .. Snapshots?.Endpoints ?? [],
            .. RecoveryLines.Select(static line => line.Number),
        ];

    public SimulatedLine[] RecoveryLines => Recovery?.Lines ?? [];

    public long NextNs =>
        Process is { } process && !Clock.Stands ? Math.Max(process.NextNs, PausedUntilNs) : long.MaxValue;

    /// <summary>All machines are there.</summary>
    public void Connect(IReadOnlyList<PeerAddress> silos, string? snapshots)
    {
        Line = new SimulatedLine(_cluster.World, silos);
        if (snapshots != null)
            Snapshots = new SnapshotPost(
                Path.Combine(snapshots, Name),
                new SimulatedLine(_cluster.World, silos),
                _cluster.World.Network.CreateEndpoint()
            );
    }

    public void Start()
    {
        if (Process != null)
            throw new SimulationException($"{Name} has a process already");
        Clock.Go();
        Process = new SiloProcess(_cluster, this);
        Process.Begin();
    }

    /// <summary>
    /// The process dies: what it held is gone, and of what it wrote last nobody knows how much is there.
    /// </summary>
    public void Kill()
    {
        if (Process is not { } process)
            return;
        _cluster.World.Headline(Name, "dies");
        Process = null;
        process.Kill();
        Line.Forget();
        Snapshots?.Line.Forget();
        foreach (SimulatedLine line in RecoveryLines)
            line.Forget();
        PausedUntilNs = 0;
    }

    public void Poll()
    {
        if (_cluster.World.NowNs >= PausedUntilNs && !Clock.Stands)
            Process?.Poll();
    }

    public void Dispose()
    {
        Process?.Kill();
        Line.Dispose();
        Snapshots?.Line.Dispose();
        Recovery?.Dispose();
    }
}
