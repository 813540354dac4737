using System.Net;
using Rum.Core;
using Rum.Core.Council;
using Rum.Grains.Clustering;

namespace Rum.Grains.Tests.Clustering;

public sealed class DeathVerdictTests
{
    private const string Here = "10.0.0.1:7400";

    [Theory]
    [InlineData(MemberState.Up, 0, -3, Here, false, false)]
    [InlineData(MemberState.Draining, 0, -3, Here, false, false)]
    [InlineData(MemberState.Up, 0, 60, Here, true, true)]
    [InlineData(MemberState.Up, 0, -3, "10.0.0.2:7400", true, false)]
    [InlineData(MemberState.Up, 1200, -3, Here, true, false)]
    [InlineData(MemberState.Silent, 1200, -3, Here, true, false)]
    [InlineData(MemberState.Silent, 6000, -3, Here, true, false)]
    [InlineData(MemberState.Left, 6000, -3, Here, true, false)]
    internal void An_applications_silo_is_spared_where_a_dedicated_one_is_not(
        MemberState state,
        long silentMs,
        int processStartsAfterSeconds,
        string endpoint,
        bool dedicatedIsDead,
        bool applicationIsDead
    )
    {
        DateTimeOffset hostStart = DateTimeOffset.UnixEpoch.AddYears(50);
        var entry = new MembershipEntry
        {
            SiloAddress = SiloAddress.New(IPEndPoint.Parse(Here), 1),
            RoleName = "Shop",
            StartTime = hostStart.UtcDateTime,
        };
        var member = new Member(new SiloId(1), "one", new Incarnation(1), endpoint, "", "", "", "", "", 0, true);
        var silo = new MemberStatus(member with { State = state }, 0, 0, 0, 0) { SilentMs = silentMs };
        SiloFacts facts = SiloFacts.OfThisBuild with
        {
            StartedMs = hostStart.AddSeconds(processStartsAfterSeconds).ToUnixTimeMilliseconds(),
        };
        Assert.Equal(applicationIsDead, DeathVerdict.ReasonFor(entry, silo, facts) is not null);
        entry.RoleName = "rum";
        Assert.Equal(dedicatedIsDead, DeathVerdict.ReasonFor(entry, silo, facts) is not null);

        // As PostgreSQL returns it.
        entry.RoleName = null;
        Assert.Equal(dedicatedIsDead, DeathVerdict.ReasonFor(entry, silo, facts) is not null);
        facts = facts with { Plane = new PlaneFacts(new PlaneChoice(Orleans: true, MembershipProvider.Application)) };
        Assert.Equal(applicationIsDead, DeathVerdict.ReasonFor(entry, silo, facts) is not null);
    }
}
