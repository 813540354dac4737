using Rum.Core;
using Rum.Core.Council;

namespace Rum.Cluster.Tests.Council;

/// <summary>A cluster has the highest feature level that all its silos support.</summary>
public sealed class MixedLevelTests : SeatTests
{
    [Fact]
    public void The_level_rises_one_release_at_a_time()
    {
        Facts = new SiloFacts("0.2.0", FeatureLevel.V02);
        Place first = Found();
        Assert.Equal(FeatureLevel.V02, Level());

        Ask(first, new SiloHeartbeat(new SiloId(1), new Incarnation(101), 0) { Facts = SiloFacts.OfThisBuild });
        Until(() => Level() == FeatureLevel.Supported, "the level rises");

        int Level() => Assert.IsType<StatusAnswer>(Ask(first, new Describe())).Status.Details!.Level;
    }
}
