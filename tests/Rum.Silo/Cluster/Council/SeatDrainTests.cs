using Rum.Core;
using Rum.Core.Council;

namespace Rum.Cluster.Tests.Council;

/// <summary>Silos that are drained and stopped at once, as soon as that is said to be safe.</summary>
public sealed class SeatDrainTests : SeatTests
{
    [Fact]
    public void However_many_are_drained_the_council_goes_on()
    {
        Place first = Found();
        var silos = new List<Place> { first };
        for (int number = 2; number <= 6; number++)
            silos.Add(Join(first, number));
        Until(
            () => Report(first).Council.Count(static seat => seat.Role != "candidate") == 3,
            "three seats are the council"
        );

        // The leader among them, and in the end all but one.
        foreach (Place silo in silos.SkipLast(1))
        {
            Assert.Equal(RumError.None, Decide(new Drain(new SiloId((ushort)silo.Number), true)).Error);
            silo.Away = true;
            Assert.Equal(RumError.None, Decide(Opening(silo.Number).Command).Error);
        }
        Result refused = Decide(new Drain(new SiloId((ushort)silos[^1].Number), true));
        Assert.Contains("is the only voter", refused.Message);
    }

    [Fact]
    public void Who_drains_is_told_what_it_waits_for()
    {
        Place first = Found(),
            second = Join(first, 2);
        second.Away = true;
        Pass(11 * Second);
        var answer = Assert.IsType<CommandAnswer>(
            Ask(first, new CommandRequest(default, new Drain(new SiloId(1), true)))
        );
        Assert.Equal(RumError.Pending, answer.Result.Error);
        Assert.Contains("for another silo", answer.Result.Message);

        second.Away = false;
        Assert.Equal(RumError.None, Decide(new Drain(new SiloId(1), true)).Error);
        Assert.True(second.Seat.LeadsHere);
    }
}
