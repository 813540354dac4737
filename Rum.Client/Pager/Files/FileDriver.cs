using Rum.Core;
using Rum.FastPath.Client;
using Rum.FastPath.Linux;
using Rum.FastPath.Memory;
using Rum.Pager.Common;

namespace Rum.Pager.Files;

/// <summary>
/// Who drives the engine: whoever has the gate. A thread that waits for its own operation carries all on while it
/// waits; for operations that nobody waits for there is a poller, a thread that sleeps otherwise
/// (FileDriver.Poller.cs). Ends are told outside the gate, by whoever saw them. Any thread.
/// </summary>
internal sealed unsafe partial class FileDriver : IFileCalls, IDisposable
{
    // While so many requests are under way others are gathered: the next answer sends them together.
    private const int GatherFrom = 4;

    private readonly Lock _gate = new();
    private readonly IPageChannel _channel;
    private readonly FileEngine _engine;
    private int _unattended; // operations that no thread drives but the poller
    private OperationQueue _callbacksDue; // have ended, and nobody was told; guarded by the gate

    // So many ends of others who begins an operation tells at most.
    private const int HelpsMax = 64;

    [ThreadStatic]
    private static bool t_inCallback;

    /// <summary>A driver with its poller, which has the descriptors of the calling thread.</summary>
    /// <param name="channel">The silos; it is this driver's alone.</param>
    /// <param name="timeoutNs">How long a request waits for its silo; 0: for ever.</param>
    /// <param name="grow">Told when a directory wants a larger segment.</param>
    /// <param name="later">Does what may take its time.</param>
    /// <param name="news">Hears of pages that are waited for.</param>
    public FileDriver(IPageChannel channel, long timeoutNs, Action grow, Action<Action> later, IClusterNews news)
    {
        (_channel, _later, _news) = (channel, later, news);
        _engine = new FileEngine(channel, grow) { TimeoutNs = timeoutNs };
        _poller = new Thread(RunPoller, StackBytes) { IsBackground = true, Name = "rum-files" };
        _poller.Start();
    }

    /// <inheritdoc/>
    public Lock Gate => _gate;

    /// <summary>
    /// Begins an operation whose end is told to a function of C. True: it has ended with this call, and nobody is told.
    /// </summary>
    /// <param name="action">Read or write.</param>
    /// <param name="file">The file.</param>
    /// <param name="offset">Where.</param>
    /// <param name="length">Bytes.</param>
    /// <param name="buffer">Local memory.</param>
    /// <param name="done">The function.</param>
    /// <param name="state">What it is given.</param>
    /// <param name="later">It may not end with this call: the caller is told of ends already, one within the
    /// other.</param>
    /// <param name="end">How it ended.</param>
    /// <param name="isAwaited">The caller has nothing else to do until it ends, so it is sent at once.</param>
    public bool Start(
        FileAction action,
        FileRecord file,
        long offset,
        long length,
        byte* buffer,
        nint done,
        nint state,
        bool later,
        out FileEnd end,
        bool isAwaited = false
    )
    {
        if (action == FileAction.Read && !later && TryReadDirectly(file, offset, buffer, length, out end))
            return true;
        FileOperation operation = Take();
        operation.Begin(action, file, offset, length, buffer);
        (operation.Done, operation.State, operation.Watched) = (done, state, !later);
        bool gathers,
            helps;
        lock (_gate)
        {
            // Its program may be woken by each end, by turns with the thread that tells them: what is left is told
            // here, without another turn.
            helps = _callbacksDue.First is not null && !later && !t_inCallback;
            bool waits = isAwaited || (ComesAlone() && _engine.Requests < GatherFrom);
            // What nobody waits for the poller begins, with all that came meanwhile: one system call sends it.
            gathers = later || !waits;
            _engine.Begin(operation);
            if (gathers)
                LeaveToPoller(operation);
        }
        end = default;
        if (helps)
            RunCallbacks(HelpsMax);
        if (gathers)
            return false;
        Watch(operation, isAwaited ? AwaitedPauseNs : PauseNs);
        lock (_gate)
        {
            if (!operation.Over)
            {
                LeaveToPoller(operation);
                return false;
            }
            end = new FileEnd(operation);
            _engine.Give(operation);
            return true;
        }
    }

    /// <inheritdoc/>
    public FileEnd Do(
        FileAction action,
        FileRecord file,
        long offset = 0,
        long length = 0,
        byte* buffer = null,
        bool own = false,
        TablePage? page = null,
        long version = 0
    )
    {
        FileEnd end;
        if (action == FileAction.Read && !own && TryReadDirectly(file, offset, buffer, length, out end))
            return end;
        FileOperation operation = Take();
        operation.Begin(action, file, offset, length, buffer);
        (operation.Own, operation.Page, operation.Version, operation.Watched) = (own, page, version, true);
        lock (_gate)
            _engine.Begin(operation);
        Watch(operation, PauseNs);
        while (!operation.Over)
        {
            if (Listen(operation))
            {
                Look(MonotonicClock.NowNs);
                Carry(operation, PauseNs);
                continue;
            }
            operation.Wait();
            break;
        }
        lock (_gate)
        {
            end = new FileEnd(operation);
            _engine.Give(operation);
            if (_unattended > 0)
                WakePoller();
        }
        return end;
    }

    /// <inheritdoc/>
    public void LookAgain()
    {
        lock (_gate)
        {
            _engine.LookAgain();
            if (_engine.Outstanding == 0)
                return;
        }
        _wake.Set();
    }

    /// <summary>The session is over: everything fails from now on.</summary>
    public void Revoke()
    {
        lock (_gate)
            _engine.Revoke();
        _wake.Set();
    }

    /// <summary>After <see cref="Revoke"/>, when nobody begins anything: tells the ends that are still owed.</summary>
    public void Drain()
    {
        StopPoller();
        while (_unattended > 0)
            Step(MonotonicClock.NowNs);
    }

    /// <summary>Nobody may be using it.</summary>
    public void Dispose()
    {
        StopPoller();
        _wake.Dispose();
        _listenerWake.Dispose();
        _engine.Dispose();
    }

    private bool TryReadDirectly(FileRecord file, long offset, byte* buffer, long length, out FileEnd end)
    {
        long bytes;
        bool read;
        lock (_gate)
            read = _engine.TryReadDirectly(file, offset, buffer, length, out bytes);
        end = read ? new FileEnd(file, bytes) : default;
        return read;
    }

    private FileOperation Take()
    {
        while (true)
        {
            lock (_gate)
            {
                if (_engine.TryTake() is { } operation)
                    return operation;
            }
            if (!Step(MonotonicClock.NowNs))
                _ = Scheduling.sched_yield();
        }
    }

    /// <summary>Carries all on; true: something went on.</summary>
    private bool Step(long nowNs)
    {
        int ended;
        bool moved;
        lock (_gate)
        {
            moved = _engine.Step(nowNs);
            ended = TakeEnded();
            if (_unattended > 0)
                WakePoller();
        }
        RunCallbacks(ended);
        return moved;
    }

    /// <summary>
    /// Takes what has ended; how many of them are to be told outside the gate, which whoever took them owes: these or
    /// others, so that each is told, and nobody is kept by what ends meanwhile. Operations whose threads
    /// watch them are seen by these.
    /// </summary>
    private int TakeEnded()
    {
        int ended = 0;
        while (_engine.TakeEnded() is { } one)
        {
            if (one.Unattended)
                _unattended--;
            else if (one.Watched)
            {
                one.Over = true;
                if (one == _listener)
                    _listenerWake.Set();
                continue;
            }
            _callbacksDue.Add(one);
            ended++;
        }
        return ended;
    }

    /// <summary>
    /// Tells of so many ends, or fewer where others have told them. Outside the gate: who hears of one may begin the
    /// next operation at once.
    /// </summary>
    private void RunCallbacks(int most)
    {
        if (most == 0)
            return;
        bool inCallback = t_inCallback;
        t_inCallback = true;
        for (; most > 0; most--)
        {
            FileOperation? ended;
            FileEnd end = default;
            nint done = 0,
                state = 0;
            lock (_gate)
            {
                ended = _callbacksDue.Take();
                if (ended is not null && ended.Done != 0)
                {
                    (done, state, end) = (ended.Done, ended.State, new FileEnd(ended));
                    _engine.Give(ended);
                }
            }
            if (ended is null)
                break;
            if (done == 0)
                ended.End();
            // What is to be said then is asked of the silos.
            else if (end.Error == RumError.OutOfMemory && Thread.CurrentThread == _poller)
                InvokeCallbackLater(end, done, state);
            else
                end.InvokeCallback(done, state);
        }
        t_inCallback = inCallback;
    }

    // Apart, since what it captures is allocated where its method begins.
    private void InvokeCallbackLater(FileEnd end, nint done, nint state) =>
        _later(() => end.InvokeCallback(done, state));
}
