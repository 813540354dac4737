using Rum.Simulation.Client;

namespace Rum.Simulation.Cluster;

/// <summary>What simulated silos need from the scenario in which they run.</summary>
internal interface ISiloHost
{
    World World { get; }

    Truth Truth { get; }

    BrokenCluster Broken { get; }

    int LeaseMs { get; }

    TimeSpan LeaseGrace { get; }

    /// <summary>Starts a process again that has exited by itself.</summary>
    void Restart(SiloMachine machine);
}
