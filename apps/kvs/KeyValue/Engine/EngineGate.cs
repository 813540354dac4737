using System.Diagnostics;

namespace Rum.KeyValue.Engine;

/// <summary>
/// Counts the calls that are in the engine, and keeps new ones out while a checkpoint begins or a client has to be
/// alone. A call costs two atomic additions on a counter that its thread shares with few others.
/// </summary>
internal sealed class EngineGate : IDisposable
{
    // One counter each cache line.
    private const int Counters = 16,
        Stride = 8;

    // How long others are held up for one who wants to be alone before they get a turn; and how long anybody is where
    // giving up costs little.
    private static readonly TimeSpan AlonePatience = TimeSpan.FromSeconds(1),
        BriefPatience = TimeSpan.FromMilliseconds(100);

    // Spins before a waiter begins to sleep by milliseconds.
    private const int SpinsMax = 200;

    // The gate that the calling thread is counted at.
    [ThreadStatic]
    private static EngineGate? t_current;

    // Those who were shown the commands of its call.
    [ThreadStatic]
    private static CommandObserver? t_shown;

    private readonly long[] _inside = new long[(Counters + 1) * Stride];
    private readonly ManualResetEventSlim _open = new(true);
    private readonly ManualResetEventSlim _shared = new(true);
    private readonly Lock _one = new();
    private volatile bool _isClosed;

    // The thread that is alone, or 0.
    private volatile int _alone;
    private int _heldUp;
    private volatile int _sections;

    /// <summary>One that is added in an exclusive section sees all commands that run after it.</summary>
    public event CommandObserver? BeforeCommands;

    /// <summary>Whether the calling thread is alone in the engine.</summary>
    public bool IsAlone => _alone == Environment.CurrentManagedThreadId;

    /// <summary>Whether the calling thread is within a call, or alone.</summary>
    public bool IsInside => t_current == this || IsAlone;

    /// <summary>Counts the beginnings and the ends of exclusive sections, in which a thread is alone.</summary>
    public int Sections => _sections;

    /// <summary>Whether any thread is in one.</summary>
    public bool HasSection => (_sections & 1) != 0;

    /// <summary>Called by a thread as soon as it is alone.</summary>
    public Action? SectionBegins { get; set; }

    /// <summary>Called by that thread before it lets others in again.</summary>
    public Action? SectionEnds { get; set; }

    private static int Counter => (1 + (Environment.CurrentManagedThreadId % Counters)) * Stride;

    /// <summary>Begins a call, as soon as the gate is open.</summary>
    public void Enter()
    {
        int counter = Counter;
        Interlocked.Increment(ref _inside[counter]);
        if (_isClosed || _alone != 0)
            WaitOutside(counter);
        t_current = this;
    }

    /// <summary>The same for a call with commands, which <see cref="BeforeCommands"/> is shown first.</summary>
    public unsafe void Enter(object session, byte* commands, int length)
    {
        Enter();
        for (CommandObserver? shown = null; BeforeCommands is { } observers && observers != shown; shown = observers)
        {
            Exit();
            observers(session, commands, length);
            Enter();
        }
        t_shown = BeforeCommands;
    }

    /// <summary>Ends it, on the same thread.</summary>
    public void Exit()
    {
        t_current = null;
        Interlocked.Decrement(ref _inside[Counter]);
    }

    /// <summary>
    /// Between calls: waits until those of other threads have ended, and keeps new ones out until the result is
    /// disposed. To a checkpoint all of that time is one call.
    /// </summary>
    public Alone EnterAlone()
    {
        if (IsAlone)
            return default;
        _one.Enter();
        while (true)
        {
            // Those first who waited for the one before: else scripts would follow each other, and nobody else get in.
            var spin = new SpinWait();
            while (Volatile.Read(ref _heldUp) > 0)
                spin.SpinOnce(SpinsMax);
            Enter();
            _shared.Reset();
            _alone = Environment.CurrentManagedThreadId;
            if (TryDrain(AlonePatience, Counter))
            {
                _sections++;
                SectionBegins?.Invoke();
                return new Alone(this);
            }
            Share();
            Thread.Sleep(AlonePatience);
        }
    }

    /// <summary>Called within a call, before its thread waits for a client: nobody waits for it meanwhile.</summary>
    public static void StepOut()
    {
        if (t_current is { } gate)
            Interlocked.Decrement(ref gate._inside[Counter]);
    }

    /// <summary>
    /// Called when it goes on. It may be what a checkpoint waits for, or one who is alone and has a message for its
    /// client: so it isn't held up for the first, and not long for the other.
    /// </summary>
    public static unsafe void StepIn()
    {
        if (t_current is not { } gate)
            return;
        Interlocked.Increment(ref gate._inside[Counter]);
        if (gate._alone != 0 && !gate.IsAlone)
        {
            Interlocked.Increment(ref gate._heldUp);
            Interlocked.Decrement(ref gate._inside[Counter]);
            gate._shared.Wait(BriefPatience);
            Interlocked.Increment(ref gate._inside[Counter]);
            Interlocked.Decrement(ref gate._heldUp);
        }
        if (gate.BeforeCommands is { } observers && observers != t_shown)
            observers(session: null, commands: null, length: 0);
    }

    /// <summary>
    /// Keeps new calls out and waits until those that had begun have ended. False: they took too long, and it is open
    /// again.
    /// </summary>
    public bool TryClose(TimeSpan patience)
    {
        _open.Reset();
        _isClosed = true;
        if (TryDrain(patience, own: 0))
            return true;
        Open();
        return false;
    }

    /// <summary>
    /// Waits until the calls that have begun by now have ended; new ones are held up only where they leave no gap.
    /// False: they took too long. Not while a checkpoint begins.
    /// </summary>
    public bool TryOutwait() => TryDrain(BriefPatience, own: 0) || TryClosed(static () => { });

    /// <summary>
    /// Does something while no call is in the engine. False: they took too long. Not while a checkpoint begins.
    /// </summary>
    public bool TryClosed(Action action)
    {
        if (!TryClose(BriefPatience))
            return false;
        try
        {
            action();
            return true;
        }
        finally
        {
            Open();
        }
    }

    /// <summary>Lets calls in again.</summary>
    public void Open()
    {
        _isClosed = false;
        _open.Set();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _open.Dispose();
        _shared.Dispose();
    }

    private void WaitOutside(int counter)
    {
        if (IsAlone)
            return;
        Interlocked.Increment(ref _heldUp);
        do
        {
            Interlocked.Decrement(ref _inside[counter]);
            _open.Wait();
            _shared.Wait();
            Interlocked.Increment(ref _inside[counter]);
        } while (_isClosed || _alone != 0);
        Interlocked.Decrement(ref _heldUp);
    }

    // Waits until no call is left, but for one at the counter 'own'.
    private bool TryDrain(TimeSpan patience, int own)
    {
        Interlocked.MemoryBarrier();
        long begun = Stopwatch.GetTimestamp();
        var spin = new SpinWait();
        for (int counter = Stride; counter < _inside.Length; counter += Stride)
        {
            while (Volatile.Read(ref _inside[counter]) > (counter == own ? 1 : 0))
            {
                if (Stopwatch.GetElapsedTime(begun) > patience)
                    return false;
                spin.SpinOnce(SpinsMax);
            }
        }
        return true;
    }

    private void Share()
    {
        _alone = 0;
        _shared.Set();
        Exit();
    }

    private void EndSection()
    {
        try
        {
            SectionEnds?.Invoke();
        }
        finally
        {
            _sections++;
            Share();
            _one.Exit();
        }
    }

    /// <summary>The time that a thread is alone.</summary>
    public readonly ref struct Alone(EngineGate? gate)
    {
        public void Dispose() => gate?.EndSection();
    }
}
