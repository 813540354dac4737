using Rum.Core;
using Rum.Core.Council;
using static Rum.Silo.CopiedDiskCheck;

namespace Rum.Cluster.Tests.Council;

/// <summary>When the leader's status shows that a data directory is in use elsewhere.</summary>
public sealed class CopiedDiskCheckTests
{
    [Theory]
    [InlineData(1500, 7)]
    [InlineData(0, 0)]
    public void A_restarted_candidate_is_found_before_the_leader_hears_it(long silentMs, ulong decree) =>
        Assert.Equal(Evidence.Running, Judge(Status(seated: false, silentMs, decree), answers: true));

    [Fact]
    public void A_voter_may_move_away_from_a_silo_that_returned_without_it() =>
        Assert.Equal(Evidence.None, Judge(Status(seated: true, silentMs: 1500, decree: 7), answers: true));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Where_the_silo_does_not_answer_the_leader_decides(bool seated)
    {
        Assert.Equal(Evidence.HeardLately, Judge(Status(seated, silentMs: 999, decree: 7), answers: false));
        Assert.Equal(Evidence.None, Judge(Status(seated, silentMs: 1000, decree: 7), answers: false));
    }

    private static SeatStatus Status(bool seated, long silentMs, ulong decree) =>
        new(new CouncilSeat(1, new SiloId(2), "127.0.0.1:1", seated), Leads: false, silentMs, decree);
}
