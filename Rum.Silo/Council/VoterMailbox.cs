using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Paxos;

namespace Rum.Silo.Council;

/// <summary>
/// The requests and Paxos messages that wait for a voter, and the lock on its state. Whoever acquires it gets all that
/// waits as one batch. That is usually the voter's thread. A caller that has been the only one for a while works
/// itself, which saves two thread switches. Any thread.
/// </summary>
internal sealed class VoterMailbox
{
    private const long WaitMsMax = 60_000;

    // After so many batches with one request each, their caller counts as the only one.
    private const int SoloBatchesMin = 8;

    private readonly object _gate = new();
    private readonly Queue<Asked> _requests = new();
    private readonly Queue<PaxosEnvelope> _messages = new();
    private readonly Func<long> _nowNs;

    // Never disposed: a late caller may still set it.
    private readonly AutoResetEvent _wake = new(false);
    private Status _status;
    private Sleep _sleep;
    private bool _isHeld;
    private int _soloBatches;

    // When a timer is due; when it was last acquired or released; since when the oldest input has waited.
    private long _dueNs,
        _changedNs,
        _waitsSinceNs;

    public VoterMailbox(Func<long> nowNs)
    {
        (_nowNs, _changedNs) = (nowNs, nowNs());
        Signs = new SiloSigns(_gate, CouncilLeader.QueueMax);
    }

    // It never returns to an earlier one.
    private enum Status
    {
        Open,
        Closing,
        Failed,
    }

    // What the voter's thread waits for.
    private enum Sleep
    {
        Awake,
        UntilDue,
        UntilReleased,
    }

    /// <summary>The silos' heartbeats, under the same lock.</summary>
    public SiloSigns Signs { get; }

    /// <summary>The holder's batch.</summary>
    public List<Asked> Requests { get; } = [];

    /// <inheritdoc cref="Requests"/>
    public List<PaxosEnvelope> Messages { get; } = [];

    public bool HasFailed => _status == Status.Failed;

    public (int Requests, int Messages, int Heartbeats) Waiting
    {
        get
        {
            lock (_gate)
                return (_requests.Count, _messages.Count, Signs.Count);
        }
    }

    /// <summary>When it should be acquired next; 0 for now.</summary>
    public long DueNs
    {
        get
        {
            lock (_gate)
                return HasFailed ? long.MaxValue
                    : HasWork ? 0
                    : _dueNs;
        }
    }

    /// <summary>For how long it has been held, or work has been overdue.</summary>
    public long StalledNs
    {
        get
        {
            lock (_gate)
            {
                long dueNs = HasInput ? Math.Min(_waitsSinceNs, _dueNs) : _dueNs;
                return Math.Max(0, _nowNs() - (_isHeld ? _changedNs : Math.Max(_changedNs, dueNs)));
            }
        }
    }

    private bool HasInput => _requests.Count > 0 || _messages.Count > 0;

    private bool HasWork => HasInput || Signs.HasNewsOfTheMissed;

    /// <summary>False if it is full or closed. With <paramref name="mayAcquire"/>, a solo caller acquires it.</summary>
    public bool TryPost(in Asked request, bool mayAcquire, out bool acquired)
    {
        bool isPosted,
            wakes;
        lock (_gate)
        {
            isPosted = TryEnqueue(_requests, request);
            acquired =
                isPosted && mayAcquire && _soloBatches >= SoloBatchesMin && _requests.Count == 1 && TryTakeBatch();
            wakes = isPosted && TryMarkAwake();
        }
        WakeIf(wakes);
        return isPosted;
    }

    /// <summary>If it is full, the message is lost, as any may be.</summary>
    public void Post(PaxosEnvelope message)
    {
        bool wakes;
        lock (_gate)
            wakes = TryEnqueue(_messages, message) && TryMarkAwake();
        WakeIf(wakes);
    }

    /// <summary>A heartbeat has arrived. It wakes the voter only while a silo is unresponsive.</summary>
    public void NoteHeartbeat()
    {
        bool wakes;
        lock (_gate)
            wakes = Signs.MissesAny && TryMarkAwake();
        WakeIf(wakes);
    }

    /// <summary>Refuses further input. The voter's thread ends after the waiting requests.</summary>
    public void Close()
    {
        lock (_gate)
            _status = HasFailed ? Status.Failed : Status.Closing;
        _wake.Set();
    }

    public bool TryAcquire()
    {
        lock (_gate)
            return TryTakeBatch();
    }

    /// <summary>For the voter's thread: sleeps, without spinning, until there is work. False: it should end.</summary>
    public bool WaitAndAcquire()
    {
        while (true)
        {
            long waitMs;
            lock (_gate)
            {
                waitMs =
                    _isHeld || _dueNs == long.MaxValue
                        ? WaitMsMax
                        : Math.Min(((_dueNs - _nowNs()) / 1_000_000) + 1, WaitMsMax);
                if (!_isHeld && (HasWork || _status != Status.Open || waitMs <= 0))
                    return (_status == Status.Open || _requests.Count > 0) && TryTakeBatch();
                _sleep = _isHeld ? Sleep.UntilReleased : Sleep.UntilDue;
            }
            _wake.WaitOne((int)waitMs);
        }
    }

    /// <summary>Leaves what has arrived meanwhile to the voter's thread. After a failure nobody acquires it.</summary>
    public void Release(long dueNs, bool failed)
    {
        Requests.Clear();
        Messages.Clear();
        bool wakes;
        lock (_gate)
        {
            Invariant.Check(_isHeld);
            bool isSooner = dueNs < _dueNs;
            (_dueNs, _isHeld, _changedNs, _status) = (dueNs, false, _nowNs(), failed ? Status.Failed : _status);
            wakes = (isSooner || _sleep == Sleep.UntilReleased || _status != Status.Open || HasWork) && TryMarkAwake();
        }
        WakeIf(wakes);
    }

    private bool TryEnqueue<T>(Queue<T> queue, T item)
    {
        if (_status != Status.Open || queue.Count >= CouncilLeader.QueueMax)
            return false;
        if (!HasInput)
            _waitsSinceNs = _nowNs();
        queue.Enqueue(item);
        return true;
    }

    private bool TryTakeBatch()
    {
        if (_isHeld || HasFailed)
            return false;
        Invariant.Check(Requests.Count == 0 && Messages.Count == 0);
        (_isHeld, _changedNs) = (true, _nowNs());
        if (_requests.Count > 0)
            _soloBatches = _requests.Count == 1 ? Math.Min(_soloBatches + 1, SoloBatchesMin) : 0;
        while (Requests.Count < CouncilLeader.BatchMax && _requests.TryDequeue(out Asked request))
            Requests.Add(request);
        while (_messages.TryDequeue(out PaxosEnvelope? message))
            Messages.Add(message);
        return true;
    }

    // A holder looks for more work when it releases, so the thread need not be woken before that.
    private bool TryMarkAwake()
    {
        if (_isHeld || _sleep == Sleep.Awake)
            return false;
        _sleep = Sleep.Awake;
        return true;
    }

    // Outside the lock, for which the woken thread would otherwise wait.
    private void WakeIf(bool wakes)
    {
        if (wakes)
            _wake.Set();
    }
}

/// <summary>A request, the receiver of its answer, and its sender's generation, which is 0 before a join.</summary>
internal readonly record struct Asked(CouncilRequest Request, Action<CouncilAnswer> Answer, uint Generation);
