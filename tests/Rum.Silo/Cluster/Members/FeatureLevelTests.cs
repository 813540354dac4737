using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Reporting;

namespace Rum.Cluster.Tests.Council;

/// <summary>The feature level rises when the last silo has been upgraded, and never earlier.</summary>
public sealed class FeatureLevelTests : SeatTests
{
    private static readonly SiloFacts Upgraded = new("0.5.7", FeatureLevel.Supported),
        Previous = new("0.4.0", FeatureLevel.V04);

    [Fact]
    public void A_new_cluster_has_the_level_from_its_first_join_and_keeps_it()
    {
        Facts = Upgraded;
        Place first = Found();
        Assert.Equal(FeatureLevel.Supported, Level(first));
        first.Restart(first.Name);
        Until(() => first.Seat.LeadsHere, "it leads again");
        Assert.Equal(FeatureLevel.Supported, Level(first));
    }

    [Fact]
    public void An_older_silo_cannot_join_afterwards()
    {
        Facts = Upgraded;
        Place first = Found();
        ulong logged = first.Seat.Counters.Decree;
        Result refused = Decide(new Join(new Member(default, "old", new(9), "old:1", "", "", "", "", "", 1, false)));
        Assert.Equal(RumError.Incompatible, refused.Error);
        Assert.Contains("no longer accepts older silos", refused.Message);
        Assert.Contains("CHANGELOG.md", refused.Message);
        Assert.Equal(logged, first.Seat.Counters.Decree);
    }

    [Fact]
    public void State_of_an_earlier_level_is_raised_although_a_member_has_not_reported()
    {
        Place first = Found();
        Join(first, 2);
        Assert.Equal(FeatureLevel.Released, Level(first));
        Facts = Upgraded;
        Upgrade(first, first);
        Until(() => Level(first) == FeatureLevel.V04, "the level is that of 0.4.0");
    }

    [Fact]
    public void New_commands_wait_for_every_member_and_every_voter()
    {
        Facts = Previous;
        Place first = Found(),
            second = Join(first, 2),
            third = Join(first, 3);
        Until(() => Report(first).Council.Count(static seat => seat.Role != "candidate") == 3, "three silos vote");
        Facts = Upgraded;
        Upgrade(first, first);
        Upgrade(first, second);
        Ask(first, new SiloHeartbeat(new SiloId(3), new Incarnation(103), 0) { Facts = Previous });
        Assert.Contains("0.4.0 on 127.0.0.1:3; 0.5.7 on", Assert.Single(Problems.Of(Report(first))));

        // A voter that has left still reads the log when it returns.
        Assert.Equal(RumError.None, Decide(new Leave(new SiloId(3), new Incarnation(103))).Error);
        ulong logged = first.Seat.Counters.Decree;
        Result refused = Decide(new CloseSession(new SessionId(1)) { IsForced = true });
        Assert.Equal(RumError.Incompatible, refused.Error);
        Assert.EndsWith("these silos first: 127.0.0.1:3.", refused.Message);
        Assert.Equal((logged, FeatureLevel.V04), (first.Seat.Counters.Decree, Level(first)));

        third.Restart(third.Name);
        Offer(first, third);
        Until(() => Level(first) == FeatureLevel.Supported, "the level rises");
        Assert.Empty(Problems.Of(Report(first)));
    }

    private void Upgrade(Place leader, Place silo) =>
        Ask(
            leader,
            new SiloHeartbeat(new SiloId((ushort)silo.Number), new Incarnation((ulong)silo.Number + 100), 0)
            {
                Facts = Upgraded,
            }
        );

    private int Level(Place place) => Assert.IsType<StatusAnswer>(Ask(place, new Describe())).Status.Details.Level;
}
