using Rum.Silo.Paxos;

namespace Rum.Core.Tests;

/// <summary>The parts of a seat, each without the others' messages.</summary>
public sealed class PaxosPartsTests
{
    private static readonly Ballot First = new(1, 1);

    [Fact]
    public void A_log_recovers_all_as_decided_but_its_last_decree()
    {
        DecreeLog log = Recovered(new Bytes(), []);
        log.Accept(First, [1]);
        log.Decide(1, [1], First);
        log.Accept(First, [2]);
        log.Accept(First, [2]);
        Assert.Equal(2, log.Writes.Count);

        var machine = new Bytes();
        DecreeLog again = Recovered(machine, [], [.. log.Writes]);
        Assert.Equal([1], machine.Capture());
        Assert.Equal((First, 2UL), (again.Promised, again.Accepted!.Decree));
    }

    [Fact]
    public void A_seat_that_has_forgotten_its_vote_is_not_recognised()
    {
        var witnesses = new Witnesses(new PaxosRules());
        Assert.True(witnesses.Recognize(2, new Life(1, 11, default, 0), new Accepted(First, 5, 0)));
        Assert.False(witnesses.Recognize(2, new Life(2, 12, First, 4), new Canvass(1, 0)));
        Assert.True(witnesses.Recognize(2, new Life(2, 12, First, 5), new Canvass(1, 0)));
    }

    [Fact]
    public void A_state_travels_in_pieces_of_which_none_is_taken_twice()
    {
        var options = new PaxosOptions { PieceBytes = 2 };
        (Bytes full, Bytes blank) = (new(), new());
        List<Outgoing> sent = [];
        var giver = new StateTransfer(Recovered(full, [1, 2, 3, 4, 5]), full, options, sent);
        var taker = new StateTransfer(Recovered(blank, null), blank, options, sent);
        for (int left = 2; left >= 0; left--)
        {
            taker.FetchFrom(1, nowNs: 0);
            Assert.True(giver.Serve(2, (Fetch)sent[^1].Message));
            Assert.True(taker.Take((StatePiece)sent[^1].Message));
            Assert.False(taker.Take((StatePiece)sent[^1].Message));
            Assert.Equal(left == 0, taker.IsComplete);
        }
        taker.Install();
        Assert.Equal([1, 2, 3, 4, 5], blank.Capture());
    }

    [Fact]
    public void A_round_is_confirmed_by_members_and_not_by_learners()
    {
        var followers = new FollowerProgress(1, new Bytes(), new PaxosRules());
        followers.NextRound();
        followers.Answered(from: 9, sequence: 1, chosen: 0, nowNs: 10);
        Assert.Equal(0UL, followers.Confirmed);
        followers.Answered(from: 2, sequence: 1, chosen: 0, nowNs: 10);
        Assert.Equal(1UL, followers.Confirmed);
        Assert.True(followers.MajorityAnsweredAfter(9));
        Assert.False(followers.MajorityAnsweredAfter(10));
    }

    [Fact]
    public void Failed_elections_spread_the_next_one_until_a_leader_speaks()
    {
        var timer = new ElectionTimer(electionNs: 1000, static most => most / 2, startNs: 0);
        timer.Failed();
        timer.Restart(0);
        Assert.Equal(2000, timer.DueNs);
        timer.LeaderSpoke(0);
        timer.Restart(0);
        Assert.Equal(1500, timer.DueNs);
    }

    private static DecreeLog Recovered(Bytes machine, byte[]? state, params PaxosRecord[] records)
    {
        var log = new DecreeLog(machine, new Witnesses(new PaxosRules()), keptMax: 4);
        log.Recover(new PaxosDisk(0, state, records));
        return log;
    }

    /// <summary>A state that is all its decrees in a row.</summary>
    private sealed class Bytes : IReplicated
    {
        private byte[] _state = [];

        public IReadOnlyList<ulong> Council => [1, 2, 3];

        public void Apply(ulong decree, byte[] value) => _state = [.. _state, .. value];

        public byte[] Capture() => _state;

        public void Restore(ulong decree, byte[] state) => _state = state;
    }
}
