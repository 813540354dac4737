using Rum.Core.Council;
using Rum.Core.Paxos;

namespace Rum.Silo.Council;

/// <summary>
/// Who has the turn at a seat, and what waits for it. One thread at a time has the turn, and with it all of the seat's
/// state: the seat's own, or one that asks while nobody has it. Any thread.
/// </summary>
internal sealed class SeatTurns
{
    private const long WaitMsMax = 60_000;

    // After so many turns with one request each, who asks is taken to be alone.
    private const int AloneMin = 8;

    private readonly object _gate = new();
    private readonly Queue<Asked> _asked = new();
    private readonly Queue<PaxosEnvelope> _letters = new();

    private readonly Func<long> _nowNs;

    // Never disposed: whoever comes late may set it still.
    private readonly AutoResetEvent _wake = new(false);

    // Somebody has the turn; the seat's own thread waits for its end, not for what is due.
    private bool _taken,
        _waitsForTurn;
    private bool _sleeps,
        _closed,
        _ended;

    // When the last turn said that something is due, and how many turns on end had one request.
    private long _dueNs;
    private int _alone;

    // When the current turn began, or the last one ended; since when a request or a letter has waited.
    private long _turnNs,
        _waitsSinceNs;

    /// <summary>Nobody has the turn, and nothing waits.</summary>
    public SeatTurns(Func<long> nowNs)
    {
        _nowNs = nowNs;
        _turnNs = nowNs();
        Signs = new SiloSigns(_gate, CouncilLeader.QueueMax);
    }

    /// <summary>What silos let be heard, under the same lock.</summary>
    public SiloSigns Signs { get; }

    /// <summary>What the turn is for: requests. Of whoever has it.</summary>
    public List<Asked> Round { get; } = [];

    /// <summary>And letters of other seats.</summary>
    public List<PaxosEnvelope> Mail { get; } = [];

    /// <summary>A defect has ended the seat.</summary>
    public bool Ended => _ended;

    /// <summary>What waits.</summary>
    public (int Requests, int Letters, int Signs) Waiting
    {
        get
        {
            lock (_gate)
                return (_asked.Count, _letters.Count, Signs.Count);
        }
    }

    /// <summary>When the next turn is due, 0 for now.</summary>
    public long DueNs
    {
        get
        {
            lock (_gate)
                return _ended ? long.MaxValue
                    : HasWork ? 0
                    : _dueNs;
        }
    }

    /// <summary>For how long the current turn has lasted, or the next one has been overdue.</summary>
    public long StalledNs
    {
        get
        {
            lock (_gate)
            {
                long dueNs = _asked.Count > 0 || _letters.Count > 0 ? Math.Min(_waitsSinceNs, _dueNs) : _dueNs;
                return Math.Max(0, _nowNs() - (_taken ? _turnNs : Math.Max(_turnNs, dueNs)));
            }
        }
    }

    private bool HasWork => _asked.Count > 0 || _letters.Count > 0 || Signs.HasNewsOfTheMissed;

    /// <summary>
    /// A request waits for the next turn; false: too many do, or the seat has ended. Where <paramref name="mayWork"/>
    /// and who asks seems to be alone, it gets the turn itself: where many ask, they are better served together, by a
    /// thread that none of them needs meanwhile.
    /// </summary>
    public bool TryAsk(in Asked asked, bool mayWork, out bool works)
    {
        bool wakes;
        works = false;
        lock (_gate)
        {
            if (_closed || _ended || _asked.Count >= CouncilLeader.QueueMax)
                return false;
            NoteWaiting();
            _asked.Enqueue(asked);
            works = mayWork && _alone >= AloneMin && _asked.Count == 1 && TryTakeInside();
            wakes = MustWake();
        }
        if (wakes)
            _wake.Set();
        return true;
    }

    /// <summary>A letter waits; where too many do it is lost, as any may be.</summary>
    public void Deliver(PaxosEnvelope letter)
    {
        bool wakes;
        lock (_gate)
        {
            if (_closed || _letters.Count >= CouncilLeader.QueueMax)
                return;
            NoteWaiting();
            _letters.Enqueue(letter);
            wakes = MustWake();
        }
        if (wakes)
            _wake.Set();
    }

    /// <summary>A sign has come: the seat's thread is woken by it only where somebody is missed.</summary>
    public void WakeForSigns()
    {
        bool wakes;
        lock (_gate)
            wakes = Signs.MissesAny && MustWake();
        if (wakes)
            _wake.Set();
    }

    /// <summary>No more requests are taken; the seat's own thread ends.</summary>
    public void Close()
    {
        lock (_gate)
            _closed = true;
        _wake.Set();
    }

    /// <summary>Takes the turn, if nobody has it, with all that waits.</summary>
    public bool TryTake()
    {
        lock (_gate)
            return TryTakeInside();
    }

    /// <summary>
    /// The seat's own thread waits for requests and messages, or for what is due; false when it is time to stop. Sleeps
    /// without a spin: an idle council costs nothing.
    /// </summary>
    public bool WaitAndTake()
    {
        while (true)
        {
            long wait;
            lock (_gate)
            {
                wait =
                    _taken || _dueNs == long.MaxValue
                        ? WaitMsMax
                        : Math.Min((_dueNs - _nowNs()) / 1_000_000 + 1, WaitMsMax);
                if (!_taken && (HasWork || _closed || _ended || wait <= 0))
                    return !_ended && (_asked.Count > 0 || !_closed) && TryTakeInside();
                _sleeps = true;
                _waitsForTurn = _taken;
            }
            _wake.WaitOne((int)wait);
        }
    }

    /// <summary>
    /// Gives the turn back; what has come meanwhile is the seat's own thread's. False: a defect ended the seat in it.
    /// </summary>
    public void Give(long dueNs, bool well)
    {
        Round.Clear();
        Mail.Clear();
        bool wakes;
        lock (_gate)
        {
            bool sooner = dueNs < _dueNs;
            (_dueNs, _taken, _turnNs) = (dueNs, false, _nowNs());
            _ended |= !well;
            wakes = (sooner || _waitsForTurn || _ended || _closed || HasWork) && MustWake();
        }
        if (wakes)
            _wake.Set();
    }

    private void NoteWaiting()
    {
        if (_asked.Count == 0 && _letters.Count == 0)
            _waitsSinceNs = _nowNs();
    }

    private bool TryTakeInside()
    {
        if (_taken || _ended)
            return false;
        (_taken, _turnNs) = (true, _nowNs());
        if (_asked.Count > 0)
            _alone = _asked.Count == 1 ? Math.Min(_alone + 1, AloneMin) : 0;
        while (Round.Count < CouncilLeader.BatchMax && _asked.TryDequeue(out Asked next))
            Round.Add(next);
        while (_letters.TryDequeue(out PaxosEnvelope? letter))
            Mail.Add(letter);
        return true;
    }

    /// <summary>
    /// Whether the thread must be woken, after the lock is open: woken inside, it would only wait for the lock. Not
    /// while somebody has the turn, who looks whether more has come.
    /// </summary>
    private bool MustWake()
    {
        if (_taken || !_sleeps)
            return false;
        _sleeps = false;
        return true;
    }
}

/// <summary>
/// A request, who takes the answer, and what the asker's frames carry, 0 where it belongs to no cluster yet.
/// </summary>
internal readonly record struct Asked(CouncilRequest Request, Action<CouncilAnswer> Answer, uint Generation);
