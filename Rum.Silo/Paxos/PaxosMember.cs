using Rum.Core;

namespace Rum.Silo.Paxos;

/// <summary>
/// A seat of the council: multi-decree Paxos with one decree outstanding. Pure: messages and time come in, messages and
/// durable records go out, randomness
/// is an argument. One thread.
/// </summary>
/// <remarks>
/// The host's part, after each call: send the <see cref="Outbox"/> that needs no sync; write <see cref="Writes"/> and
/// make them durable; call <see cref="Synced"/>; send the rest; again until there is nothing left (<see cref="Synced"/>
/// may say more).
/// Invariant: the record of a decree is in the log, with its decided value, before anything is accepted for the next
/// one. So the log alone says what is
/// decided, but for its last decree.
/// Source: L. Lamport, "Paxos Made Simple" (2001); one decree at a time makes a change of the council an ordinary
/// decree.
/// </remarks>
internal sealed partial class PaxosMember
{
    private readonly Witnesses _witnesses;
    private readonly DecreeLog _log;
    private readonly StateTransfer _transfer;
    private readonly ElectionTimer _timer;
    private readonly FollowerProgress _followers;
    private readonly IReplicated _machine;
    private readonly PaxosOptions _options;
    private readonly PaxosRules _rules;

    private readonly List<PaxosMessage> _toSelf = [];
    private long _nowNs;

    /// <summary>
    /// A member as its disk remembers it; <paramref name="machine"/> is brought to the last decree that is known to be
    /// decided.
    /// </summary>
    /// <param name="seat">Its number, not 0, drawn when its disk was made.</param>
    /// <param name="start">How often it has started, this time included; durable already.</param>
    /// <param name="nonce">Drawn at this start.</param>
    /// <param name="disk">What was found.</param>
    /// <param name="machine">The state machine, as it is before any decree.</param>
    /// <param name="nowNs">Monotonic nanoseconds, here and everywhere.</param>
    /// <param name="random">A number from 0 to its argument, exclusive.</param>
    /// <param name="options">Times.</param>
    /// <param name="rules">The judgements.</param>
    public PaxosMember(
        ulong seat,
        ulong start,
        ulong nonce,
        PaxosDisk disk,
        IReplicated machine,
        long nowNs,
        Func<int, int> random,
        PaxosOptions? options = null,
        PaxosRules? rules = null
    )
    {
        Invariant.Check(seat != 0);
        Seat = seat;
        _machine = machine;
        _options = options ?? new PaxosOptions();
        _rules = rules ?? new PaxosRules();
        _witnesses = new Witnesses(_rules);
        _log = new DecreeLog(machine, _witnesses, _options.KeptMax);
        _transfer = new StateTransfer(_log, machine, _options, Outbox);
        _timer = new ElectionTimer(_options.ElectionNs, random, nowNs);
        _followers = new FollowerProgress(seat, machine, _rules);
        _nowNs = nowNs;
        _log.Recover(disk);
        ulong last = _log.Accepted?.Decree ?? Chosen;
        Life = new Life(start, nonce, _log.Promised, last);
        // Nobody to wait for, or somebody who may lead already.
        if (_machine.Council.Count != 1)
            _timer.Restart(nowNs);
    }

    /// <summary>Its number.</summary>
    public ulong Seat { get; }

    /// <summary>This start; goes with every message.</summary>
    public Life Life { get; }

    /// <inheritdoc cref="DecreeLog.Chosen"/>
    public ulong Chosen => _log.Chosen;

    /// <inheritdoc cref="DecreeLog.Writes"/>
    public List<PaxosRecord> Writes => _log.Writes;

    /// <inheritdoc cref="DecreeLog.Promised"/>
    public Ballot Promised => _log.Promised;

    /// <summary>What it does.</summary>
    public PaxosRole Role { get; private set; }

    /// <summary>The seat that leads as far as is known here, 0 for none.</summary>
    public ulong Leader => Role == PaxosRole.Leading ? Seat : _leader;

    /// <summary>
    /// Whether it leads and has decided a first decree: what predecessors left is decided or never will be, its state
    /// is the newest, and it can propose.
    /// </summary>
    public bool Ready => Role == PaxosRole.Leading && _outstanding is not { Inherited: true };

    /// <summary>Whether <see cref="Propose"/> may be called.</summary>
    public bool CanPropose => Role == PaxosRole.Leading && _outstanding is null;

    /// <summary>
    /// Whether another member said that this one forgot what it promised (<see cref="Life"/>). It says nothing any
    /// more.
    /// </summary>
    public bool Disowned { get; private set; }

    /// <summary>Whether its seat is one of the council in force, as far as it knows.</summary>
    public bool IsMember => _machine.Council.Contains(Seat);

    /// <summary>Seats that are no members but follow, so that they can become one; told by the host.</summary>
    public IReadOnlyList<ulong> Learners { get; set; } = [];

    // Nobody would hear its beats: an idle silo sleeps.
    private bool Alone => _machine.Council.Count == 1 && Learners.Count == 0;

    /// <summary>Decrees that are kept for members who are behind.</summary>
    public QueueLength Kept => new("decrees for others", _log.Kept.Count, _options.KeptMax);

    /// <summary>Messages to send; the host clears it.</summary>
    public List<Outgoing> Outbox { get; } = [];

    internal BusySeats Busy { get; } = new();

    /// <summary>When <see cref="Tick"/> is due next.</summary>
    public long NextDueNs =>
        Disowned ? long.MaxValue
        : Role == PaxosRole.Leading
            ? Math.Min(Alone ? long.MaxValue : _nextBeatNs, _outstanding?.ResendAtNs ?? long.MaxValue)
        : _log.Blank ? long.MaxValue
        : _timer.DueNs;

    /// <summary>Whether <see cref="Synced"/> has something to do once <see cref="Writes"/> are durable.</summary>
    public bool AwaitsSync => _toSelf.Count > 0;

    /// <summary>A message from another seat.</summary>
    public void Receive(ulong from, Life life, PaxosMessage message, long nowNs)
    {
        _nowNs = nowNs;
        if (Disowned || from == Seat)
            return;
        if (message is Disown disown)
        {
            if (disown.Life == Life)
                Disowned = true;
            return;
        }
        if (_witnesses.Recognize(from, life, message))
            Handle(from, message);
        else
            Send(from, new Disown(life), afterSync: false);
    }

    /// <summary>
    /// Everything that was in <see cref="Writes"/> is durable: the own vote counts. What this brings about waits for
    /// the next sync.
    /// </summary>
    public void Synced(long nowNs)
    {
        _nowNs = nowNs;
        int durable = _toSelf.Count;
        for (int i = 0; i < durable; i++)
            Handle(Seat, _toSelf[i]);
        _toSelf.RemoveRange(0, durable);
    }

    /// <summary>What time brings: beats, resends, candidacies. At the latest at <see cref="NextDueNs"/>.</summary>
    public void Tick(long nowNs)
    {
        _nowNs = nowNs;
        if (Disowned)
            return;
        if (Role == PaxosRole.Leading)
            TickLeading();
        else if (nowNs >= _timer.DueNs && !_log.Blank && !_timer.TryPostpone(Busy.LeaderNs, nowNs))
            TickElection();
    }

    /// <inheritdoc cref="DecreeLog.Remainder"/>
    public IReadOnlyList<PaxosRecord> Remainder() => _log.Remainder();

    private void Handle(ulong from, PaxosMessage message)
    {
        switch (message)
        {
            case Canvass it:
                OnCanvass(from, it);
                break;
            case CanvassAnswer it:
                OnCanvassAnswer(from, it);
                break;
            case Prepare it:
                OnPrepare(from, it);
                break;
            case Promise it:
                OnPromise(from, it);
                break;
            case Propose it:
                OnPropose(from, it);
                break;
            case Accepted it:
                OnAccepted(from, it);
                break;
            case Beat it:
                OnBeat(from, it);
                break;
            case BeatAnswer it:
                OnBeatAnswer(from, it);
                break;
            case Resign it:
                OnResign(from, it);
                break;
            case Refuse it:
                OnRefuse(from, it);
                break;
            case Fetch it:
                OnFetch(from, it);
                break;
            case Learn it:
                OnLearn(from, it);
                break;
            case StatePiece it:
                OnStatePiece(from, it);
                break;
        }
    }

    private void Send(ulong to, PaxosMessage message, bool afterSync)
    {
        if (to != Seat)
            Outbox.Add(new Outgoing(to, message, afterSync));
        else if (afterSync)
            _toSelf.Add(message);
        else
            Handle(Seat, message);
    }
}
