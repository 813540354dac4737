using Rum.Simulation.Pages;

namespace Rum.Simulation.Replicas;

/// <summary>A writer that can't reach one silo, which all others reach.</summary>
public sealed class BadLinkTests
{
    private const long Second = 1_000_000_000;

    [Theory]
    [InlineData(Cut.There)]
    [InlineData(Cut.Back)]
    [InlineData(Cut.Both)]
    public void Writes_go_on_through_another_silo(Cut cut)
    {
        for (int seed = 1; seed <= Soak.Or(8, 20); seed++)
        {
            using var simulation = new ReplicaSimulation(seed);
            (bool done, long relayed) = simulation.WorkWithBadLink(cut, operations: 300, forNs: 2 * Second);
            Assert.True(
                done && relayed > 0,
                $"seed {seed}: done {done}, {relayed} requests relayed\n{simulation.Trace.Tail()}"
            );
        }
    }

    [Fact]
    public void Without_a_relay_they_wait_until_the_link_is_back()
    {
        using var simulation = new ReplicaSimulation(1, relays: false);
        Assert.Equal(
            (false, 0),
            simulation.WorkWithBadLink(Cut.Both, operations: 300, forNs: Soak.Or(15, 60) * Second)
        );
    }
}
