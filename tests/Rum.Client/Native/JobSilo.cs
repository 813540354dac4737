namespace Rum.Native.Tests;

/// <summary>A silo for the jobs of one class, which use it one after the other and neither fill nor stop it.</summary>
public sealed class JobSilo() : ClusterFixture(new TestCluster(1) { CouncilMemory = "512M" });
