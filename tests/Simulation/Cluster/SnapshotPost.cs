using Rum.Tests.Simulated;

namespace Rum.Simulation.Cluster;

/// <summary>
/// What a machine has for snapshots, whichever process runs: a directory, a line to the council, and an end point by
/// which silos are led to a cut.
/// </summary>
internal sealed record SnapshotPost(string Directory, SimulatedLine Line, SimulatedDriver Cuts)
{
    public IEnumerable<int> Endpoints => [Line.Number, Cuts.Number];
}
