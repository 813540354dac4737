using Rum.Core;
using Rum.Core.Sessions;
using Rum.Silo.Paxos;

namespace Rum.Cluster.Tests.Council;

/// <summary>The leader is silent, and only one follower gets the heartbeats of its silo.</summary>
public sealed class BusyLeaderTests : SeatTests
{
    private readonly Place _leader,
        _deaf,
        _hearing;

    public BusyLeaderTests()
    {
        _leader = Found();
        (_deaf, _hearing) = (Join(_leader, 2), Join(_leader, 3));
        Until(() => Report(_leader).Council.Count(static it => it.Role != "candidate") == 3, "three vote");
        Pass(5 * Second);
        _deaf.Sent.Clear();
        _leader.Away = true;
    }

    private bool IsReplaced => _deaf.Seat.LeadsHere || _hearing.Seat.LeadsHere;

    [Fact]
    public void It_is_replaced_only_after_the_heartbeats_have_ended()
    {
        PassWithHeartbeats(seconds: 5);
        Assert.Contains(_deaf.Sent, static it => it is Canvass);
        Assert.False(IsReplaced);

        Pass(3 * Second / 2);
        Assert.True(IsReplaced);
    }

    [Fact]
    public void Heartbeats_keep_it_for_ten_seconds_at_most()
    {
        PassWithHeartbeats(seconds: 9);
        Assert.False(IsReplaced);

        PassWithHeartbeats(seconds: 3);
        Assert.True(IsReplaced);
    }

    private void PassWithHeartbeats(int seconds)
    {
        for (int i = 0; i < 10 * seconds; i++)
        {
            _hearing.Seat.TakeSign(new SiloSign(_leader.Seat.OwnSilo, default, 0) { Role = SeatRole.Leads });
            Pass(Second / 10);
        }
    }
}
