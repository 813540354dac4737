using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Council;

namespace Rum.Cluster.Tests.Council;

public sealed class CouncilPlanTests
{
    [Theory]
    [InlineData("1", 3, "1", "", null)] // alone
    [InlineData("1", 3, "1 2", "", null)] // two silos: one could not outvote the other
    [InlineData("1", 3, "1 2 3", "", "1 2 3")]
    [InlineData("1", 3, "1 2 3 4 5", "", "1 2 3")]
    [InlineData("1", 5, "1 2 3 4 5", "", "1 2 3 4 5")]
    [InlineData("1", 5, "1 2 3 4", "", "1 2 3")]
    [InlineData("1 2 3", 3, "1 2 3 4", "", null)] // nobody is away
    [InlineData("1 2 3", 3, "1 2 4", "", null)] // 3 doesn't answer, but not for long
    [InlineData("1 2 3", 3, "1 2 4", "3", "1 2 4")]
    [InlineData("1 2 3", 3, "1 2", "3", null)] // nobody to take its place
    [InlineData("1 2 3", 5, "1 2 3 4 5", "", "1 2 3 4 5")]
    [InlineData("1 2 3 4 5", 3, "1 2 3 4 5", "", "1 2 3")] // asked for
    [InlineData("1 2 3", 1, "2 3", "", "2")]
    public void SeatsWhoAnswersAndReplacesWhoIsAway(
        string council,
        int max,
        string answering,
        string away,
        string? next
    ) =>
        Assert.Equal(
            next is null ? null : Seats(next),
            CouncilPlan.Next(Seats(council), max, Seats(answering), Seats(away), [], 0)
        );

    [Theory]
    [InlineData("1 2 3", "1 2 3 4", "2", 0, "1 3 4")]
    [InlineData("1 2 3", "1 2 3 4", "1", 0, "2 3 4")] // the leader itself
    [InlineData("1 2 3", "1 2 3 4 5 6", "1 2 3", 0, "4 5 6")]
    [InlineData("1 2 3", "1 2 3 4", "2 4", 0, "1")] // who leaves takes no seat
    [InlineData("1 2 3", "1 2 3", "2", 0, "1")] // both others would be needed for ever
    [InlineData("1 2 3", "3 1 2", "2", 0, "3")] // whoever leads goes on
    [InlineData("1 2 3", "1 2 3", "2", 1, null)] // soon there is another one
    [InlineData("1", "1 2", "1", 0, "2")]
    [InlineData("1", "1", "1", 0, null)]
    [InlineData("1 2 3", "1 2 3 4", "4", 0, null)]
    public void WhoLeavesGivesItsSeatUpFirst(
        string council,
        string answering,
        string leaving,
        int coming,
        string? next
    ) =>
        Assert.Equal(
            next is null ? null : Seats(next),
            CouncilPlan.Next(Seats(council), 3, Seats(answering), [], Seats(leaving), coming)
        );

    [Theory]
    [InlineData("a1 a2 b3 b4 c5", "1 2 3 4 5", "1 3 5")]
    [InlineData("a1 a2 b3 b4 c5", "2 1 3 4 5", "2 3 5")] // the leader stays
    [InlineData("a1 a2 b3 b4 c5", "1 2 4 5", null)] // not while a voter is away
    [InlineData("a1 a2 b3 b4", "1 2 3 4", null)] // no better with two racks
    [InlineData("a1 a1 b3 b4", "1 2 3 4", null)] // rack b would get the majority
    [InlineData("a1 a1 a2 a2 a3", "1 2 3 4 5", "1 3 5")]
    public void VotersSpreadOverRacksAndThenMachines(string places, string answering, string? next) =>
        Assert.Equal(
            next is null ? null : Seats(next),
            CouncilPlan.Spread([1, 2, 3], Seats(answering), it => At(places.Split(' ')[it - 1]))
        );

    [Fact]
    public void EachRackHasACandidateHoweverLateItJoined()
    {
        CouncilSeat[] seats =
        [
            .. Enumerable.Range(1, 60).Select(static it => new CouncilSeat((ulong)it, new((ushort)it), "", it <= 3)),
        ];
        ulong[] chosen = new SpareVoters().Choose(
            seats,
            new HashSet<SiloId>(),
            static it => At($"{it.Value / 21}{it.Value}"),
            static _ => false,
            1
        );
        Assert.Superset(new HashSet<ulong> { 21, 42 }, chosen.ToHashSet());
    }

    // A rack's letter, then a machine.
    private static Member At(string place) => new(default, "", default, "", "", "", place, "", place[..1], 1, false);

    private static ulong[] Seats(string text) =>
        [.. text.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(ulong.Parse)];
}
