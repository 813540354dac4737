using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Sessions;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers;
using Rum.FastPath.Keys;
using Rum.FastPath.Linux;
using Rum.Pager.Common;

namespace Rum.Pager.Session;

/// <summary>
/// This process's session with the council. A thread of its own renews the lease at a third of its length and fetches
/// views, by a socket that it alone owns. Commands are carried by the application threads that ask, each on a line of
/// its own (<see cref="CommandLines"/>). Told that the session ended, whoever hears it says so once, and all further
/// commands are refused.
/// </summary>
internal sealed partial class CouncilSession : ICouncilSession, IDisposable
{
    /// <summary>How long a command waits for a council that doesn't answer.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <summary>How long it waits for one that is only busy.</summary>
    private static readonly TimeSpan BusyPatience = TimeSpan.FromSeconds(60);

    /// <summary>How long a command is asked again that the council can't answer yet.</summary>
    private static readonly TimeSpan PendingPatience = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan PendingPause = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan RecoveryPause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan NoticeEvery = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan SameNoticeEvery = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan CallTimeoutMax = TimeSpan.FromSeconds(1);

    private readonly ControlClient _client;
    private readonly CommandLines _lines;
    private readonly ExitConnection _exit;
    private readonly Func<string> _addresses;
    private readonly AutoResetEvent _wake = new(false);
    private readonly CancellationTokenSource _over = new();
    private readonly object _viewGate = new();
    private readonly CommandLines.Line _line; // over _client: the control thread's own
    private readonly Action<ClusterView> _viewChanged;
    private readonly Func<bool> _routesBroken;
    private readonly Action _expired;
    private Thread? _thread;
    private ClusterView _view;

    // Whom the newest view names. Any thread may read it.
    private volatile PeerAddress[] _silos = [];

    private readonly SessionCourse _course = new();

    // Of the view that the pager has; guarded by _viewGate.
    private ulong _routedDecree;
    private (string Text, long AtNs) _recoveryNotice;
    private int _leaseMs;
    private bool _incompatible;
    private int _expiring;
    private volatile uint _generation;
    private volatile bool _ended;
    private volatile bool _revoked;
    private volatile bool _stopping;

    private CouncilSession(
        Func<ControlClient> council,
        Func<string> addresses,
        Action<ClusterView> viewChanged,
        Func<bool> routesBroken,
        Action expired
    )
    {
        (_client, _addresses, _viewChanged, _routesBroken, _expired) = (
            council(),
            addresses,
            viewChanged,
            routesBroken,
            expired
        );
        _line = new CommandLines.Line(_client);
        _lines = new CommandLines(council);
        _exit = new ExitConnection(AnnounceExit);
        Names = new NameWaits(this, council, ThrowIfEnded);
        _view = new ClusterView(default, 0, 0, [], [], 0);
    }

    /// <summary>
    /// Told of each command at its end: when it began, by the monotonic clock, and how it went. Any thread.
    /// </summary>
    public Action<Command, long, RumError>? Answered { get; set; }

    /// <summary>Told that the silos ended it, before its memory is taken away. Any thread.</summary>
    public Action? Expiring { get; set; }

    /// <summary>
    /// Raised on the control thread for a named segment that was taken from this session, before any newer view is
    /// used. A handler must not wait for a command.
    /// </summary>
    public event Action<SegmentId>? SegmentRevoked;

    /// <summary>How long a command waits for a recovery from snapshots; zero for as long as that takes.</summary>
    public TimeSpan RecoveryTimeout { get; set; }

    /// <summary>Waits for changes of names.</summary>
    public NameWaits Names { get; }

    /// <summary>Whether the silos ended it.</summary>
    public bool IsEnded => _ended;

    /// <summary>Whether its memory is taken away since, too.</summary>
    public bool IsRevoked => _revoked;

    /// <summary>What the silos said when they ended it.</summary>
    public string EndedBecause { get; private set; } =
        "the lease expired; the anonymous memory of this process is gone.";

    /// <inheritdoc/>
    public SessionId Session { get; private set; }

    /// <inheritdoc/>
    public ClusterView View => Volatile.Read(ref _view);

    /// <summary>
    /// Finds the council, fetches the view and opens a session. <paramref name="viewChanged"/> is called for the first
    /// view here and for later ones by the
    /// control thread, which also calls it again while <paramref name="routesBroken"/>; <paramref name="expired"/>
    /// once, by any thread. Throws <see cref="CallException"/>.
    /// Clients of the council are opened by <paramref name="council"/>.
    /// </summary>
    public static CouncilSession Open(
        Func<ControlClient> council,
        Func<string> addresses,
        string clientName,
        TimeSpan lease,
        TimeSpan patience,
        Action<ClusterView> viewChanged,
        Func<bool> routesBroken,
        Action expired
    )
    {
        var session = new CouncilSession(council, addresses, viewChanged, routesBroken, expired);
        try
        {
            session.FetchView(patience);
            session.Begin(clientName, lease, patience);
            return session;
        }
        catch
        {
            session.Dispose();
            throw;
        }
    }

    /// <summary>Starts the control thread: heartbeats with this status, and new views, from now on.</summary>
    public void Run(Func<ProgramStatus> status)
    {
        _status = status;
        _thread = new Thread(Loop) { IsBackground = true, Name = "rum-control" };
        _thread.Start();
    }

    /// <summary>
    /// Says that the view is out of date. Any thread, also the pager's: it neither blocks nor allocates.
    /// </summary>
    public void ViewIsStale()
    {
        if (_course.Doubt() && !_stopping)
            _wake.Set();
    }

    /// <summary>
    /// Ends the session politely: its anonymous memory is freed at once. Best effort, at most a few round trips.
    /// </summary>
    public void Close()
    {
        Stop();
        // Idempotent by itself, so it carries no request id.
        if (!_ended)
            AskOnce(new CloseSession(Session), CallTimeoutMax);
    }

    public void Dispose()
    {
        Stop();
        _exit.Dispose();
        _lines.Dispose();
        Names.Dispose();
        _client.Dispose();
        _wake.Dispose();
    }

    private void Begin(string clientName, TimeSpan lease, TimeSpan patience)
    {
        var open = new OpenSession(
            SessionNonce.Revocable(new UInt128(Linux.KernelRandom.Next(), Linux.KernelRandom.Next())),
            ProcessKeys.Tenant,
            clientName,
            (int)lease.TotalMilliseconds
        );
        long end = MonotonicClock.NowNs + (long)patience.TotalNanoseconds;
        CouncilAnswer answer = AskOnce(open, patience) ?? throw NoAnswer(_incompatible);
        // Sessions of this tenant's programs that have exited are being ended.
        for (
            ;
            answer is CommandAnswer { Result.Error: RumError.Pending } && MonotonicClock.NowNs < end;
            answer = AskOnce(open, patience) ?? throw NoAnswer(_incompatible)
        )
            Thread.Sleep(PendingPause);
        if (answer.Error != RumError.None)
            throw new CallException(answer.Error, answer.Message);
        if (answer is not CommandAnswer { Result: { } decided })
            throw Unexpected(answer);
        if (decided.Error != RumError.None)
            throw new CallException(decided.Error, decided.Message);
        if (decided is not SessionResult result)
            throw Unexpected(decided);
        Session = result.Session;
        _leaseMs = result.LeaseMs;
        _renewedNs = MonotonicClock.NowNs;
        _lines.TurnTo(_client.Current);
        // Before the program can allocate anything.
        _exit.Keep(_view, Session, _renewedNs);
    }

    private void Stop()
    {
        _stopping = true;
        GiveUp();
        _wake.Set();
        if (_thread is { IsAlive: true })
            _thread.Join();
        _thread = null;
    }

    // Whoever waits for an answer or a view waits no longer.
    private void GiveUp()
    {
        _lines.Close();
        _over.Cancel();
        lock (_viewGate)
            Monitor.PulseAll(_viewGate);
    }

    private static CallException Unexpected(object said) =>
        new(
            RumError.Internal,
            $"the council replied with {said.GetType().Name} instead of a session; please report this."
        );

    private void ThrowIfEnded()
    {
        if (_ended || _stopping)
            throw Ended();
    }

    private CallException Ended() =>
        _ended
            ? new CallException(
                RumError.SessionExpired,
                $"the session ended: {EndedBecause}" + (ClientOverrides.IsDotNet ? "" : " Call rum_end, then rum_init.")
            )
            : new CallException(RumError.NotInitialized, "rum_end was called.");
}
