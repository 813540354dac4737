using Rum.FastPath.Linux;
using Rum.FastPath.Memory;

namespace Rum.Pager.Files;

// The thread for operations that nobody waits for.
internal sealed unsafe partial class FileDriver
{
    private const int DescriptorsMax = 63;

    // Functions of the program run here.
    private const int StackBytes = 1 << 20;

    // Timers that are due later than this before it wakes may wait for it.
    private const long SlackNs = 1_000_000;

    // So long it listens still after the last operation: the next one then needs not wake it.
    private const long LingerNs = 2_000_000;

    // An operation waits for the next answer, to be sent together with others, only while answers come. Else what one
    // silo doesn't answer would hold up what others could do.
    private const long AnswersWithinNs = 2_000_000;

    // How often it is looked whether something waits for long.
    private const long LookNs = 250_000_000;

    private readonly Action<Action> _later;
    private readonly IClusterNews _news;
    private readonly WakeEvent _wake = new();
    private readonly Thread _poller;
    private PollerState _pollerState;
    private bool _gathered; // operations came since it looked last
    private long _listensUntilNs,
        _lookNs;
    private volatile bool _stop;

    /// <summary>What the poller does; guarded by the gate.</summary>
    private enum PollerState : byte
    {
        /// <summary>It is about to look.</summary>
        Awake,

        /// <summary>Answers wake it, and the next timer.</summary>
        Listens,

        /// <summary>Only <see cref="_wake"/> does.</summary>
        Sleeps,
    }

    /// <summary>Under the gate.</summary>
    private void LeaveToPoller(FileOperation operation)
    {
        operation.Watched = false;
        operation.Unattended = _gathered = true;
        _unattended++;
        WakePoller(begins: operation.Queued);
    }

    /// <summary>
    /// Under the gate, before it is given back: what comes now must wake the poller, and what is due must find it
    /// awake. <paramref name="begins"/>: an operation has yet to be sent.
    /// </summary>
    private void WakePoller(bool begins = false)
    {
        if (_pollerState == PollerState.Awake && _listener is null)
            return;
        // While requests are under way their answers wake who listens.
        bool listens = _pollerState == PollerState.Listens || _listener is not null;
        bool answered = !begins || MonotonicClock.NowNs - _engine.AnsweredNs < AnswersWithinNs;
        if (
            listens
            && answered
            && _engine.Requests > 0
            && _channel.NextDeadlineNs >= _listensUntilNs - SlackNs
            && _channel.PrepareWait()
        )
            return;
        if (_listener is not null)
        {
            // A thread listens in its place, and calls it as it leaves.
            _listenerWake.Set();
            return;
        }
        _pollerState = PollerState.Awake;
        _wake.Set();
    }

    private void StopPoller()
    {
        _stop = true;
        _wake.Set();
        _poller.Join();
    }

    private void RunPoller()
    {
        try
        {
            Run();
        }
        catch (Exception defect)
        {
            // Whoever waits for an operation would wait for ever.
            Environment.FailFast($"rum: internal error in file I/O; aborting the process: {defect}", defect);
        }
    }

    private void Run()
    {
        Span<int> descriptors = stackalloc int[DescriptorsMax + 1];
        long busyNs = 0;
        while (!_stop)
        {
            long now = MonotonicClock.NowNs;
            Look(now);
            bool moved;
            int ended;
            lock (_gate)
            {
                _gathered = false;
                moved = _engine.Step(now);
                ended = TakeEnded();
            }
            RunCallbacks(ended);
            // Answers that it took from a thread which watches for them are no reason to linger.
            busyNs = ended > 0 ? now : busyNs;
            if (moved || ended > 0)
                continue;
            int count = 1;
            long wait = -1;
            lock (_gate)
            {
                if (_gathered)
                    continue;
                _pollerState = PollerState.Sleeps;
                if (_listener is null && (_unattended > 0 || now - busyNs < LingerNs))
                {
                    int more = _channel.WaitDescriptors(descriptors[1..]);
                    if (more < 0 || !_channel.PrepareWait())
                    {
                        _pollerState = PollerState.Awake;
                        continue;
                    }
                    count += more;
                    _listensUntilNs = _unattended > 0 ? Math.Min(_channel.NextDeadlineNs, _lookNs) : now + LingerNs;
                    wait = Math.Max(0, _listensUntilNs - now);
                    _pollerState = PollerState.Listens;
                }
            }
            descriptors[0] = _wake.Descriptor;
            Polling.WaitReadable(descriptors[..count], wait);
            _wake.Clear();
            lock (_gate)
            {
                // Who listens by now has announced it anew, and would be woken by nothing.
                if (count > 1 && _listener is null)
                    _channel.FinishWait();
                _pollerState = PollerState.Awake;
            }
        }
    }

    /// <summary>Looks now and then whether silos don't answer.</summary>
    private void Look(long nowNs)
    {
        if (nowNs < Volatile.Read(ref _lookNs))
            return;
        RemoteDirectory? waiting;
        long page,
            waited;
        lock (_gate)
        {
            Volatile.Write(ref _lookNs, nowNs + LookNs);
            waiting = _engine.CheckWaiting(nowNs, out page, out waited);
        }
        if (waiting is not null)
            _news.Waits(waiting.Title, waiting.Handle, page, waited);
    }
}
