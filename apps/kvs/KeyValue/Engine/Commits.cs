using Garnet.server;
using Rum.Core;
using Rum.KeyValue.Devices;
using Rum.KeyValue.Network;

namespace Rum.KeyValue.Engine;

/// <summary>
/// Stores the writes of all databases in numbered commits. One is under way at a time, and the next takes all that was
/// written meanwhile. A commit begins as a call through the gate, so never within another thread's exclusive section:
/// a start finds all writes of a section or none. Any thread.
/// </summary>
internal sealed class Commits : IAsyncDisposable
{
    // For writes that no reply waits for.
    private static readonly TimeSpan IdleInterval = TimeSpan.FromMilliseconds(100);

    private readonly EngineGate _gate;
    private readonly SiloStore _silos;
    private readonly TimeSpan _interval;
    private readonly UseGate _beginnings = new();
    private readonly SemaphoreSlim _asked = new(0);
    private readonly CancellationTokenRegistration _lost;
    private readonly object _state = new();
    private volatile CommitLog[] _logs = [];
    private TaskCompletionSource? _changed;
    private Task _running = Task.CompletedTask;
    private volatile bool _stops;

    // The last commit that has begun, that has all its records, and that is in the silos. They differ by at most one.
    private long _begun,
        _recorded,
        _stored;
    private int _atGate;

    /// <summary>With an <paramref name="interval"/> of zero, replies wait for their commit.</summary>
    public Commits(EngineGate gate, SiloStore silos, TimeSpan interval)
    {
        (_gate, _silos, HoldsReplies) = (gate, silos, interval == TimeSpan.Zero);
        _interval = HoldsReplies ? IdleInterval : interval;
        Aborted = new AbortedWrites(silos);
        (gate.SectionBegins, gate.SectionEnds) = (BeginSection, EndSection);
        silos.Room.Refused = Notify;
        _lost = silos.Lost.Register(Notify);
    }

    /// <summary>Raised when <see cref="MayReply"/> may have changed. A handler must not wait.</summary>
    public event Action? Changed;

    /// <summary>Whether writes are in the silos before they are acknowledged or shown.</summary>
    public bool HoldsReplies { get; }

    /// <summary>What a start must not repeat.</summary>
    public AbortedWrites Aborted { get; }

    /// <summary>The last commit that is in the silos.</summary>
    public long Stored => Volatile.Read(ref _stored);

    /// <summary>Whether none is under way.</summary>
    public bool IsIdle => Volatile.Read(ref _begun) == Stored;

    /// <summary>Whether full silos may hold up the one under way.</summary>
    public bool IsStalled => _silos.Room.IsRefusing;

    /// <summary>Whether a caller within the engine may <see cref="Wait"/>.</summary>
    public bool MayWaitInCall => _gate.IsInside && !_gate.HasSection;

    /// <summary>The commit that has, or will have, all that was written so far.</summary>
    public long Needed
    {
        get
        {
            foreach (CommitLog log in _logs)
                if (log.HasUncommitted)
                    return Volatile.Read(ref _begun) + 1;
            return Volatile.Read(ref _begun);
        }
    }

    /// <summary>Before anything is written to a database. One caller at a time.</summary>
    public void Add(GarnetDatabase database) => _logs = [.. _logs, new(database, () => _asked.Release(), Advance)];

    /// <summary>Once the databases are recovered: commits at the interval, and when the engine asks.</summary>
    public void Start() => _running = Task.Run(RunAsync);

    /// <summary>Whether a reply that needs a commit may be sent. Reads continue while the silos are full.</summary>
    public bool MayReply(long commit, bool wrote) => commit <= Stored || (!wrote && IsStalled);

    /// <summary>
    /// Between calls: begins the next commit, unless one is under way, or another caller waits at the gate to begin it.
    /// <see cref="Changed"/> follows in each case.
    /// </summary>
    public void Begin()
    {
        if (!IsIdle || Interlocked.Exchange(ref _atGate, 1) != 0)
            return;
        _gate.Enter();
        Interlocked.Exchange(ref _atGate, 0);
        try
        {
            BeginInside();
        }
        finally
        {
            _gate.Exit();
        }
    }

    /// <summary>Returns when <see cref="MayReply"/>. Not within an exclusive section.</summary>
    /// <exception cref="IOException">The store is lost.</exception>
    public void Wait(long commit, bool wrote = true)
    {
        while (!MayReply(commit, wrote))
        {
            ServingThread.MayBlock();
            // Who waits at the gate may be waiting for this very call.
            bool isInside = _gate.IsInside;
            if (isInside)
                BeginInside();
            else
                Begin();
            lock (_state)
            {
                if (IsOver)
                    throw new IOException("The store was lost or closed before the writes were stored.");
                if (!MayReply(commit, wrote) && (!IsIdle || (!isInside && Volatile.Read(ref _atGate) != 0)))
                    Monitor.Wait(_state);
            }
        }
    }

    /// <summary>Between calls: completes when <see cref="MayReply"/>, or when the store is lost or closed.</summary>
    public async Task WaitAsync(long commit, bool wrote = true)
    {
        while (true)
        {
            Task changed;
            lock (_state)
            {
                if (MayReply(commit, wrote) || IsOver)
                    return;
                changed = (_changed ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            }
            Begin();
            await changed.ConfigureAwait(false);
        }
    }

    /// <summary>Stores all that was written, unless the store is lost.</summary>
    public async ValueTask DisposeAsync()
    {
        _stops = true;
        _asked.Release();
        await _running.ConfigureAwait(false);
        await WaitAsync(Volatile.Read(ref _begun) + 1).ConfigureAwait(false);
        _beginnings.Close();
        await _beginnings.Drained.ConfigureAwait(false);
        Notify();
        await _lost.DisposeAsync().ConfigureAwait(false);
        Aborted.Dispose();
        Array.ForEach(_logs, static log => log.Dispose());
    }

    private bool IsOver => _silos.Lost.IsCancellationRequested || _beginnings.IsClosed;

    private async Task RunAsync()
    {
        while (!_stops)
        {
            // The engine asks when it has cut a log off, which only a commit record makes final.
            bool isAsked = await _asked.WaitAsync(_interval).ConfigureAwait(false);
            await WaitAsync(isAsked ? Volatile.Read(ref _begun) + 1 : Needed).ConfigureAwait(false);
        }
    }

    private void BeginInside()
    {
        if (!_beginnings.TryEnter())
            return;
        long stored = Stored;
        if (Interlocked.CompareExchange(ref _begun, stored + 1, stored) == stored)
        {
            foreach (CommitLog log in _logs)
                log.Commit();
            Volatile.Write(ref _recorded, stored + 1);
            Advance();
        }
        _beginnings.Exit();
    }

    private void Advance()
    {
        lock (_state)
        {
            long recorded = Volatile.Read(ref _recorded);
            if (recorded == _stored || !Array.TrueForAll(_logs, static log => log.IsStored))
                return;
            Volatile.Write(ref _stored, recorded);
        }
        Notify();
    }

    private void Notify()
    {
        TaskCompletionSource? changed;
        lock (_state)
        {
            (changed, _changed) = (_changed, null);
            Monitor.PulseAll(_state);
        }
        changed?.SetResult();
        Changed?.Invoke();
    }

    private void BeginSection()
    {
        foreach (CommitLog log in _logs)
            log.SectionStart = log.Tail;
    }

    // Logs reach the silos one by one. So writes to several count as aborted until all of them are there.
    private void EndSection()
    {
        int written = 0;
        foreach (CommitLog log in _logs)
            written += log.Tail > log.SectionStart ? 1 : 0;
        if (written < 2)
            return;
        Aborted.SetPending([.. _logs.Select(static log => new LogRange(log.Database, log.SectionStart, log.Tail))]);
        Wait(Needed);
        Aborted.SetPending([]);
    }
}
