namespace Rum.Silo.Paxos;

/// <content>Who leads: silence, canvass, ballot.</content>
internal sealed partial class PaxosMember
{
    private readonly HashSet<ulong> _votes = [];
    private ulong _leader;
    private ulong _attempt;
    private ulong _roundSeen;
    private Ballot _ballot;
    private Ballot _bestIn;
    private byte[]? _best;

    private void Follow(ulong leader)
    {
        Role = PaxosRole.Following;
        _outstanding = null;
        _leader = leader;
        if (leader != 0)
            _timer.LeaderSpoke(_nowNs);
        _timer.Restart(_nowNs);
    }

    private void TickElection()
    {
        if (!IsMember)
        {
            // Nobody leads that this one hears of. The council may not know that it is the council: an attempt that
            // can't win says how far things are.
            Follow(0);
            foreach (ulong seat in _machine.Council)
                Send(seat, new Canvass(0, Chosen), afterSync: false);
            return;
        }
        if (Role != PaxosRole.Following)
        {
            // Neither enough answers nor a refusal: somebody else may try meanwhile.
            _timer.Failed();
            Follow(0);
            return;
        }
        Role = PaxosRole.Canvassing;
        _leader = 0;
        _attempt++;
        _votes.Clear();
        _votes.Add(Seat);
        _timer.AwaitAnswers(_nowNs);
        foreach (ulong seat in _machine.Council)
        {
            if (seat != Seat)
                Send(seat, new Canvass(_attempt, Chosen), afterSync: false);
        }
        if (_followers.HasQuorum(_votes))
            Prepare();
    }

    private void OnCanvass(ulong from, Canvass canvass)
    {
        // The asker may have missed a busy leader's heartbeats only because it is short of CPU itself.
        bool led = Role == PaxosRole.Leading || _timer.IsLed(_nowNs) || _timer.IsLeaderBusy(Busy.LeaderNs, _nowNs);
        // Attempt 0 is a non-voter's. While there is a leader, it chooses which of those get the log.
        if (canvass.Attempt != 0 || !led)
            Send(from, new CanvassAnswer(canvass.Attempt, !led && canvass.Chosen >= Chosen, Chosen), afterSync: false);
        if (canvass.Chosen > Chosen)
            _transfer.FetchFrom(from, _nowNs);
    }

    private void OnCanvassAnswer(ulong from, CanvassAnswer answer)
    {
        if (answer.Chosen > Chosen)
            _transfer.FetchFrom(from, _nowNs);
        if (Role != PaxosRole.Canvassing || answer.Attempt != _attempt || !answer.Yes)
            return;
        _votes.Add(from);
        if (_followers.HasQuorum(_votes))
            Prepare();
    }

    private void OnResign(ulong from, Resign resign)
    {
        if (AcceptLeader(from, resign) && IsMember && Chosen == resign.Chosen && !_log.Blank)
            Prepare();
    }

    private void Prepare()
    {
        Role = PaxosRole.Preparing;
        _leader = 0;
        _outstanding = null;
        _ballot = new Ballot(Math.Max(_log.Promised.Round, _roundSeen) + 1, Seat);
        _votes.Clear();
        _bestIn = default;
        _best = null;
        var prepare = new Prepare(_ballot, Chosen, _log.Proof, Chosen);
        // The own promise first, and durable before anybody hears of the ballot: after a crash it must not be opened a
        // second time.
        Send(Seat, prepare, afterSync: false);
        foreach (ulong seat in _machine.Council)
        {
            if (seat != Seat)
                Send(seat, prepare, afterSync: true);
        }
        _timer.AwaitAnswers(_nowNs);
    }

    private void OnPromise(ulong from, Promise promise)
    {
        if (Role != PaxosRole.Preparing || promise.Ballot != _ballot || promise.Decree != Chosen + 1)
            return;
        if (promise.Accepted is not null && _rules.MustAdopt(promise.AcceptedIn, _bestIn))
            (_bestIn, _best) = (promise.AcceptedIn, promise.Accepted);
        _votes.Add(from);
        if (_followers.HasQuorum(_votes))
            Lead(_votes, _best);
    }

    private void OnRefuse(ulong from, Refuse refuse)
    {
        if (refuse.Chosen > Chosen)
            _transfer.FetchFrom(from, _nowNs);
        if (Role is not (PaxosRole.Preparing or PaxosRole.Leading) || refuse.Ballot != _ballot)
            return;
        if (refuse.Promised > _ballot)
        {
            // So that the next attempt is above it. It is no promise: that would have to be durable.
            _roundSeen = Math.Max(_roundSeen, refuse.Promised.Round);
            if (Role == PaxosRole.Preparing)
                _timer.Failed();
            Follow(0);
        }
        else if (refuse.Chosen > Chosen && Role == PaxosRole.Preparing)
        {
            Follow(0);
        }
    }
}
