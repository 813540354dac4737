namespace Rum.Cluster.Tests.Processes;

/// <summary>
/// On the Orleans plane, where programs' commands are carried by grains while silos talk to the council themselves.
/// </summary>
[Trait("kind", "long")]
public sealed class OrleansSnapshotTests : SnapshotSuite
{
    /// <inheritdoc/>
    protected override string[] Plane => ["--plane", "orleans"];
}
