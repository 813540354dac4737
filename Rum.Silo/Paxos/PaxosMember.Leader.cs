using Rum.Core;

namespace Rum.Silo.Paxos;

/// <content>Leading: one decree outstanding, beats, and the confirmation that nobody else leads.</content>
internal sealed partial class PaxosMember
{
    private Outstanding? _outstanding;
    private ulong _durable;
    private long _nextBeatNs;

    /// <inheritdoc cref="FollowerProgress.Confirmed"/>
    public ulong Confirmed => _followers.Confirmed;

    /// <summary>
    /// Begins to have a value decided and returns its decree. Only when <see cref="CanPropose"/>. It may come to
    /// nothing: <see cref="IReplicated.Apply"/> says what is decided.
    /// </summary>
    public ulong Propose(byte[] value, long nowNs)
    {
        Invariant.Check(CanPropose);
        _nowNs = nowNs;
        Begin(value, inherited: false);
        return Chosen + 1;
    }

    /// <summary>
    /// Asks the council whether this is still the leader; <see cref="Confirmed"/> reaches the number returned when it
    /// is. 0: it isn't.
    /// </summary>
    public ulong Confirm(long nowNs)
    {
        _nowNs = nowNs;
        if (Role != PaxosRole.Leading)
            return 0;
        SendBeats();
        return _followers.Sequence;
    }

    /// <summary>If it leads, it ceases to, and has the voter that knows the most take over at once.</summary>
    public void Resign(long nowNs)
    {
        _nowNs = nowNs;
        if (Role != PaxosRole.Leading)
            return;
        if (_followers.FindSuccessor() is not 0 and var successor)
            Send(successor, new Resign(_ballot, Chosen, _log.Proof, _durable), afterSync: false);
        Follow(0);
    }

    /// <summary>When a seat last answered this leader, and what it had; false: not since it leads.</summary>
    public bool TryGetPeer(ulong seat, out long heardNs, out ulong chosen) =>
        _followers.TryGet(seat, out heardNs, out chosen) && Role == PaxosRole.Leading;

    private void Lead(IEnumerable<ulong> voters, byte[]? adopted)
    {
        Role = PaxosRole.Leading;
        _timer.Won();
        _leader = Seat;
        // Its own promise, which was durable first, came behind all its decrees.
        _durable = Chosen;
        _followers.Begin(voters, Chosen, _nowNs);
        // Nothing accepted is known for this decree, but a member that wasn't heard may have something, and a later
        // leader find it: decided are then things that were judged right long ago. So the place is taken, by an empty
        // value if need be, before anything is answered.
        Begin(adopted ?? [], inherited: true);
    }

    private void Begin(byte[] value, bool inherited)
    {
        _outstanding = new Outstanding(Chosen + 1, value, inherited) { ResendAtNs = _nowNs + _options.ResendNs };
        _followers.NextRound();
        SendProposal(Seat);
        foreach (ulong seat in _machine.Council)
        {
            if (seat != Seat)
                SendProposal(seat);
        }
        _nextBeatNs = Math.Max(_nextBeatNs, _nowNs + _options.BeatNs);
    }

    private void SendProposal(ulong seat) =>
        Send(
            seat,
            new Propose(_ballot, Chosen, _log.Proof, _durable, _followers.Sequence, _outstanding!.Value),
            afterSync: false
        );

    private void SendBeats()
    {
        _followers.NextRound();
        _nextBeatNs = _nowNs + _options.BeatNs;
        var beat = new Beat(_ballot, Chosen, _log.Proof, _durable, _followers.Sequence);
        foreach (ulong seat in _machine.Council.Concat(Learners).Distinct())
        {
            if (seat != Seat)
                Send(seat, beat, afterSync: false);
        }
        _followers.CountConfirmed();
    }

    private void TickLeading()
    {
        if (_outstanding is not null && _nowNs >= _outstanding.ResendAtNs)
        {
            _outstanding.ResendAtNs = _nowNs + _options.ResendNs;
            foreach (ulong seat in _machine.Council)
            {
                if (seat != Seat && OwesVote(seat))
                    SendProposal(seat);
            }
        }
        if (_nowNs < _nextBeatNs || Alone)
            return;
        SendBeats();
        long silenceNsMax =
            _nowNs - Busy.FollowerNs < _options.StepDownNs / 2 ? BusySeats.SilenceNsMax : _options.StepDownNs;
        if (!_followers.MajorityAnsweredAfter(_nowNs - silenceNsMax))
            Follow(0);
    }

    private void OnAccepted(ulong from, Accepted accepted)
    {
        if (Role != PaxosRole.Leading || accepted.Ballot != _ballot)
            return;
        if (from == Seat)
            _durable = accepted.Decree;
        _followers.Answered(from, accepted.Sequence, accepted.Decree - 1, _nowNs);
        if (_outstanding is not { } outstanding || accepted.Decree != outstanding.Decree)
            return;
        outstanding.Votes.Add(from);
        if (_followers.HasQuorum(outstanding.Votes))
            Decide(outstanding);
    }

    private void Decide(Outstanding outstanding)
    {
        ulong[] before = [.. _machine.Council];
        _outstanding = null;
        _log.Decide(outstanding.Decree, outstanding.Value, _ballot);
        if (_machine.Council.SequenceEqual(before))
            return;
        // The next decree is the new council's to decide, and its promises are needed for that.
        if (IsMember)
            Prepare();
        else
        {
            SendBeats();
            Follow(0);
        }
    }

    private void OnBeatAnswer(ulong from, BeatAnswer answer)
    {
        if (Role != PaxosRole.Leading || answer.Ballot != _ballot)
            return;
        _followers.Answered(from, answer.Sequence, answer.Chosen, _nowNs);
        if (answer.Chosen < Chosen)
            return;
        // It lacked decrees when the proposal came, and has them now.
        if (_nowNs < _outstanding?.ResendAtNs && OwesVote(from))
            SendProposal(from);
    }

    private bool OwesVote(ulong seat) =>
        _outstanding is not null && _machine.Council.Contains(seat) && !_outstanding.Votes.Contains(seat);

    private sealed record Outstanding(ulong Decree, byte[] Value, bool Inherited)
    {
        public HashSet<ulong> Votes { get; } = [];

        public long ResendAtNs { get; set; }
    }
}
