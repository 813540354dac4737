namespace Rum.Bench;

/// <summary>
/// Everything that <c>rum-bench</c> measures, in the order in which it is measured: floors, RUM, its calls, peers.
/// </summary>
internal static class BenchCatalog
{
    public static IReadOnlyList<BenchStep> Steps { get; } =
    [
        .. PageSteps.Floors(),
        .. PageSteps.RoundTrips(),
        .. PageSteps.Faults(),
        .. PageSteps.Scans(),
        PageSteps.LongScan(),
        .. KeySteps.Sealing(),
        EngineSteps.Step(),
        .. PagerSteps.All(),
        .. FileSteps.All(),
        .. DiskSteps.All(),
        .. S3Steps.All(),
        .. KvsSteps.All(),
        .. MapSteps.All(),
        .. ProgramSteps.All(),
        .. FittingSteps.All(),
        .. BesideSwapSteps.All(),
        WorkerSteps.Step(),
        ArraySteps.Step(),
        ArraySteps.LocalStep(),
        ArraySteps.LargeStep(),
        ColdMemorySteps.Step(),
        .. DpdkSteps.All(),
        .. AgentSteps.All(),
        .. CallSteps.All(),
        .. OrleansSteps.All(),
        .. PlaneSteps.All(),
        .. ReplicaSteps.All(),
        FailureSteps.Step(),
        .. SnapshotSteps.All(),
        .. PeerSteps.All(),
        .. NetworkSteps.All(),
    ];
}
