using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Paxos;
using Rum.Silo.Storage;

namespace Rum.Silo.Council;

/// <summary>
/// Leading the council, from the candidacy to the dismissal: all commands that wait become one decree, answered when a
/// quorum has it on disk. Leases and silence are the leader's own memory, not decrees, and end with it. Whoever has the
/// turn.
/// </summary>
internal sealed partial class Leadership(SeatState seat, SiloSigns signs, SeatPost post, SessionEnds ends)
{
    private const int OwnPerBatch = 32;

    // So long who drains a silo is left without an answer; then he is told what it waits for, and asks again.
    private const long DrainAnswerNs = 1_000_000_000;

    private readonly SessionLeases _sessions = new(seat, ends);
    private readonly SiloWatch _silos = new(seat, signs);
    private readonly SeatPlan _plan = new(seat, post);
    private readonly SiloVersions _versions = new(seat);
    private readonly PrivacyWatch _privacy = new(seat);
    private readonly SparseContention _contention = new(seat);
    private readonly JoinWatch _joins = new(seat);
    private NameClaims? _claims;
    private StopPermitWatch? _permits;
    private RecoveryWatch? _recovery;
    private WritePauseWatch? _pause;
    private UsageWatch? _usage;
    private readonly NamedSegmentHold _names = new(seat);
    private readonly ShardMoveHold _moves = new(seat);
    private readonly List<Asked> _commands = [];
    private readonly List<(Asked Asked, ulong Confirm)> _reads = [];
    private readonly List<Asked> _judges = [];
    private readonly List<(Asked Asked, long SinceNs)> _held = [];
    private readonly List<Proposal> _proposals = [];
    private byte[] _batch = [];
    private byte[]? _proposed;
    private List<Asked> _proposedBy = [];
    private long _sinceNs;
    private bool _leads;

    // An expiry or a revocation is being decided: nobody is told meanwhile that his heartbeat was in time.
    private bool _expiring;

    /// <summary>Whether its first decree is decided, so that its state is the newest. Any thread.</summary>
    public bool Leads => Volatile.Read(ref _leads);

    /// <summary>Requests that it has and hasn't answered.</summary>
    public int Count => _proposedBy.Count + _commands.Count + _reads.Count + _judges.Count;

    /// <summary>Sessions with a lease.</summary>
    public int Sessions => _sessions.Count;

    private NameClaims Claims => _claims ??= new NameClaims(seat, signs, post, _silos);

    private StopPermitWatch Permits => _permits ??= new StopPermitWatch(seat, _versions);

    private RecoveryWatch Recovery => _recovery ??= new RecoveryWatch(seat, signs, _silos, _versions);

    private UsageWatch Usage => _usage ??= new UsageWatch(seat, _sessions, _versions, FindAbsences);

    private WritePauseWatch Pause => _pause ??= new WritePauseWatch(seat, FindMissing);

    /// <summary>When there is something to do though nobody asks.</summary>
    public long DueNs
    {
        get
        {
            if (!_leads)
                return long.MaxValue;
            // All else is to be proposed, and waits for the decree that is outstanding: its end is a message, or the
            // disk's. Waited for by the clock it would be one turn after the other.
            if (!seat.Core.CanPropose)
                return _silos.DueNs;
            long due = Math.Min(_sessions.ScheduleTurn(), _silos.DueNs);
            due = Math.Min(due, Math.Min(Permits.DueNs, Recovery.DueNs));
            due = Math.Min(due, Math.Min(Pause.DueNs, _names.DueNs));
            return !post.HasOthers || seat.Machine.CouncilSeats().Count < 2 ? due : Math.Min(due, _plan.DueNs);
        }
    }

    /// <summary>It leads from now on: everyone gets a full lease, and nobody is silent yet.</summary>
    public void Begin()
    {
        _sinceNs = seat.NowNs;
        _sessions.GrantAll();
        _silos.ExpectAll();
        _plan.Begin(_sinceNs);
        Recovery.Begin();
        _joins.Begin();
        seat.Counters.Elections++;
        seat.Log.LogLeads(seat.Core.Chosen, seat.Core.Promised.Round, _sessions.Count);
        Volatile.Write(ref _leads, true);
    }

    /// <summary>
    /// Sends everybody to the leader, as far as there is one. What was proposed may be decided all the same: the same
    /// request there finds its result.
    /// </summary>
    public void Dismiss(CouncilAnswer answer)
    {
        Volatile.Write(ref _leads, false);
        foreach (Asked asked in _proposedBy)
            asked.Answer(answer);
        foreach (Asked asked in _commands)
            asked.Answer(answer);
        foreach ((Asked asked, _) in _held)
            asked.Answer(answer);
        foreach ((Asked asked, _) in _reads)
            asked.Answer(answer);
        foreach (Asked asked in _judges)
            asked.Answer(answer);
        _proposedBy = [];
        _commands.Clear();
        _held.Clear();
        _reads.Clear();
        _judges.Clear();
        _silos.EndListening();
    }

    /// <summary>Takes what was asked.</summary>
    public void Take(List<Asked> round)
    {
        if (_leads)
        {
            // Before expiry is looked at, so that a heartbeat that arrived in time but waited in the queue still saves
            // its session.
            _sessions.Renew(round);
            _silos.Look();
        }
        ulong confirm = 0;
        foreach (Asked asked in round)
        {
            if (asked.Request is CommandRequest && !seat.IsForeign(asked))
                _commands.Add(asked);
            else if (_leads && !seat.IsForeign(asked) && MayBeOld(asked.Request))
                Answer(asked);
            else
            {
                // Others might have another leader by now: only a majority can say that there is none.
                if (confirm == 0)
                    confirm = _leads ? seat.Core.Confirm(seat.NowNs) : 0;
                if (confirm == 0)
                    confirm = ulong.MaxValue;
                _reads.Add((asked, confirm));
            }
        }
    }

    /// <summary>Answers what may be answered, and proposes what waits.</summary>
    public void Serve()
    {
        if (!_leads)
            return;
        for (int i = 0; i < _reads.Count; i++)
        {
            // Asked while the leadership was not complete.
            if (_reads[i].Confirm == ulong.MaxValue)
                _reads[i] = (_reads[i].Asked, seat.Core.Confirm(seat.NowNs));
            if (_reads[i].Confirm > seat.Core.Confirmed)
                continue;
            if (_expiring && _reads[i].Asked.Request is Heartbeat or RenewLeases or CountHeartbeats)
                continue;
            if (_reads[i].Asked.Request is ReviewSessions && !seat.IsForeign(_reads[i].Asked))
                _judges.Add(_reads[i].Asked);
            else
                Answer(_reads[i].Asked);
            _reads.RemoveAt(i--);
        }
        if (seat.Core.CanPropose)
            Propose();
    }

    /// <summary>
    /// A decree was decided: who asked for what is in it, in its order. Where another value than the own stands there,
    /// what that held waits anew.
    /// </summary>
    public List<Asked> TakeDecided(byte[] value)
    {
        List<Asked> asked = _proposedBy;
        if (!value.AsSpan().SequenceEqual(_proposed))
        {
            _commands.InsertRange(0, asked);
            asked = [];
        }
        (_proposed, _proposedBy, _expiring) = (null, [], false);
        return asked;
    }

    /// <summary>
    /// What one command of a decree has changed. What is asked for again is decided again, with the same result, and is
    /// no news: nothing came or went by it.
    /// </summary>
    public void Learn(ulong decree, Command command, Result result, bool viewChanged, bool cameOrWent)
    {
        _sessions.Learn(command, result, cameOrWent);
        seat.Journal.Decided(decree, command, result, viewChanged, cameOrWent);
        bool changesName = command is CommitClone or PublishDraft or Free && result.Decree == decree;
        if (result.Error == RumError.None && (cameOrWent || changesName))
            seat.Journal.Named.Decided(seat.Machine, command, result);
        if (command is PermitStop permit && result.Error == RumError.None)
            seat.Log.LogStopPermitted(seat.NameOf(permit.Silo));
        if (command is ExpireStop expired)
            seat.Log.LogStopExpired(seat.NameOf(expired.Silo));
        if (command is ReserveSparse reserve)
            _contention.Learn(reserve);
        Recovery.Learn(command, result);
        _joins.Learn(command, result);
        _names.Learn(command);
        if (command is RaiseLevel raised)
            seat.Log.LogLevelRaised(raised.Level, FeatureLevel.FirstVersionOf(raised.Level));
        if (viewChanged)
            _silos.Learn(command, result);
    }

    /// <summary>A decree has changed the view. Once for all its commands: a view is dear to make.</summary>
    public void LearnView()
    {
        _silos.ForgetLeft();
        seat.Journal.Seen(seat.Machine.ViewDecree, seat.Machine.LostShards);
    }

    /// <summary>What is said of a result beyond what was decided.</summary>
    public Result Explain(Command command, Result result)
    {
        result = _joins.Explain(command, result);
        return _sessions.Explain(
            command,
            result.Error == RumError.OutOfMemory
                ? _contention.Explain(command, result, silo => _silos.SilentNs(silo, signs.ObservedNs) == 0)
                : Recovery.Explain(result)
        );
    }

    /// <summary>
    /// What is true enough when others have another leader already. That a session is over isn't: they may have opened
    /// it.
    /// </summary>
    private bool MayBeOld(CouncilRequest request) =>
        request switch
        {
            GetView get => get.Session.Value == 0 || seat.Machine.IsOpen(get.Session),
            GetDrops or SiloHeartbeat or GetWritePause or NoteProgram or NoteSparse or NoteMaps => true,
            _ => false,
        };

    private void Propose()
    {
        _proposals.Clear();
        long now = seat.NowNs;
        _sessions.BeginRound();
        _names.Expire(now);
        HoldBack(now);
        RefuseObjected();
        // Some places are left for what the leader itself has to propose.
        foreach (Asked asked in _commands.Take(CouncilLeader.BatchMax - OwnPerBatch))
        {
            var request = (CommandRequest)asked.Request;
            if (request.Command is OfferSeat offer)
                _plan.NoteOffer(offer);
            Command command = request.Command switch
            {
                OpenSession { LeaseMs: 0 } open => open with { LeaseMs = seat.LeaseMs },
                BeginStop stop => stop with { Missing = FindMissing() },
                _ => seat.Machine.Stamp(request.Command, seat.UnixMs),
            };
            _proposals.Add(new Proposal(request.Id, command));
        }
        ProposeJudged();
        _sessions.ProposeExpiry(_proposals);
        _silos.ProposeDoubts(_proposals);
        _plan.ProposeMoved(_silos, _proposals);
        IEnumerable<Command> coming = _held
            .Select(static held => ((CommandRequest)held.Asked.Request).Command)
            .Concat(_proposals.Select(static proposal => proposal.Command));
        if (_plan.Next(now, coming) is { } change)
            _proposals.Add(new Proposal(default, change));
        Permits.ProposeExpiry(now, _proposals);
        _versions.ProposeLevel(_proposals);
        _privacy.Propose(_proposals);
        Recovery.Propose(_proposals);
        Pause.Propose(_proposals);
        if (_proposals.Count == 0)
            return;
        if (_batch.Length == 0)
            _batch = new byte[BatchCodec.BytesMax];
        byte[] value = BatchCodec.Encode(_batch, _proposals, CouncilLeader.BatchMax, out int taken);
        int asking = Math.Min(taken, Math.Min(_commands.Count, CouncilLeader.BatchMax - OwnPerBatch));
        _proposedBy = _commands.GetRange(0, asking);
        _commands.RemoveRange(0, asking);
        _proposed = value;
        _expiring = _proposals
            .GetRange(0, taken)
            .Exists(static proposal => proposal.Command is Expire or RevokeSegment);
        seat.Core.Propose(value, now);
    }

    // Answered when none of its sessions is due any more.
    private void ProposeJudged()
    {
        for (int i = 0; i < _judges.Count; i++)
        {
            if (_sessions.Review(((ReviewSessions)_judges[i].Request).Claims, _proposals))
                continue;
            Answer(_judges[i]);
            _judges.RemoveAt(i--);
        }
    }

    private void RefuseObjected()
    {
        bool permitsOne = false;
        for (int i = 0; i < _commands.Count; i++)
        {
            Command command = ((CommandRequest)_commands[i].Request).Command;
            Result? refused = _versions.Objection(command)
                ?? seat.Machine.Objection(command)
                ?? Recovery.Objection(command)
                ?? _moves.Objection(command)
                ?? Pause.Objection(command);
            if (refused is null && command is Join join)
                refused = Claims.Objection(join.Silo, JoiningBefore(i));
            if (refused is null && command is PermitStop stop)
            {
                // One in each log entry: the next is judged with this one's permit in the state.
                refused = permitsOne
                    ? new Result(RumError.Pending, "another silo's permit is being committed", seat.Machine.Decree)
                    : seat.Machine.Objection(stop, FindAbsences());
                permitsOne |= refused is null;
            }
            if (refused is null)
                continue;
            _commands[i].Answer(AnswerWith(refused));
            _commands.RemoveAt(i--);
        }
    }

    private IEnumerable<Member> JoiningBefore(int index) =>
        _commands
            .Take(index)
            .Select(static it => (((CommandRequest)it.Request).Command as Join)?.Silo)
            .OfType<Member>();

    /// <summary>Commands wait that need a decree of the leader's own before they can be done.</summary>
    private void HoldBack(long now)
    {
        for (int i = 0; i < _held.Count; i++)
        {
            (Asked asked, long since) = _held[i];
            Command command = ((CommandRequest)asked.Request).Command;
            string? why = WaitsFor(command);
            if (why is null)
                _commands.Add(asked);
            else if (command is Drain && now - since >= DrainAnswerNs)
                asked.Answer(AnswerWith(new Result(RumError.Pending, why, seat.Machine.Decree)));
            else
                continue;
            _held.RemoveAt(i--);
        }
        for (int i = 0; i < _commands.Count; i++)
        {
            if (WaitsFor(((CommandRequest)_commands[i].Request).Command) is null)
                continue;
            _held.Add((_commands[i], now));
            _commands.RemoveAt(i--);
            _plan.Hasten(now);
        }
    }

    private string? WaitsFor(Command command) =>
        command switch
        {
            Drain { On: true } drain when _plan.MustGiveUpSeat(drain.Silo) =>
                $"silo {seat.NameOf(drain.Silo)} is a council member: waiting for another silo with a "
                    + $"data directory to replace it.",
            _ when _sessions.MustTakeOverFor(command) => "it is being taken from an unresponsive program.",
            _ when _names.Delays(command) => "a snapshot point is being taken.",
            _ => null,
        };

    private CommandAnswer AnswerWith(Result result) =>
        new(RumError.None, "", seat.Machine.Decree, seat.Machine.ViewDecree, result);
}
