using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.Pager.Common;

namespace Rum.Pager.Files;

/// <summary>
/// Does for files what may take its time, in a thread of its own: makes the ways to the silos when a view or a
/// connection changed, and has the council make segments larger.
/// </summary>
internal sealed class FileUpkeep : IDisposable
{
    private const int RetryMs = 100;

    // A smaller segment doubles, and a larger one grows by a quarter, because its size counts against the quota.
    private const uint DoublingUnits = 64;

    private readonly ICouncilSession _council;
    private readonly Transports _transports;
    private readonly PageClient _client;
    private readonly AutoResetEvent _wake = new(false);
    private readonly Thread _thread;
    private readonly object _ways = new();
    private ClusterView? _view;
    private FileDriver? _driver;
    private Func<RemoteDirectory[]> _directories = static () => [];
    private readonly Queue<Action> _work = new();
    private readonly TimeSpan _timeout;
    private long _unansweredSinceMs; // 0 while the council answers
    private volatile bool _stop;

    public FileUpkeep(ICouncilSession council, Transports transports, PageClient client, TimeSpan timeout)
    {
        (_council, _transports, _client, _timeout) = (council, transports, client, timeout);
        _thread = new Thread(Run, 256 << 10) { IsBackground = true, Name = "rum-file-upkeep" };
    }

    /// <summary>Makes the first ways, and goes on from there.</summary>
    public void Start(FileDriver driver, Func<RemoteDirectory[]> directories)
    {
        (_driver, _directories) = (driver, directories);
        MakeWays();
        _thread.Start();
    }

    /// <summary>Something may have changed. Any thread, at any time; allocates nothing.</summary>
    public void Look()
    {
        lock (_work)
            Wake();
    }

    /// <summary>Has something done that may take its time. Any thread; after the end it isn't done.</summary>
    public void Do(Action work)
    {
        lock (_work)
        {
            _work.Enqueue(work);
            Wake();
        }
    }

    /// <summary>Brings the client to the newest view that this process has.</summary>
    public void MakeWays()
    {
        lock (_ways)
        {
            ClusterView view = _council.View;
            if (ReferenceEquals(view, _view) && !_transports.Broken)
                return;
            _client.SetRoutes(_transports.RoutesFor(view));
            _view = view;
        }
        _driver!.LookAgain();
    }

    public void Dispose()
    {
        lock (_work)
        {
            _stop = true;
            _wake.Set();
        }
        if (_thread.IsAlive)
            _thread.Join();
        DoWork();
        _wake.Dispose();
    }

    // A session that ends while its program does tells files that are gone already. With the lock of the work.
    private void Wake()
    {
        if (!_stop)
            _wake.Set();
    }

    private void Run()
    {
        while (!_stop)
        {
            _wake.WaitOne();
            if (_stop)
                return;
            try
            {
                MakeWays();
            }
            catch (IOException)
            {
                // The process has no descriptor left, or the machine no network. The ways from before serve meanwhile.
                Thread.Sleep(RetryMs);
                _wake.Set();
            }
            foreach (RemoteDirectory directory in _directories())
                Grow(directory);
            DoWork();
        }
    }

    private void DoWork()
    {
        while (TakeWork() is { } work)
            work();
    }

    private Action? TakeWork()
    {
        lock (_work)
            return _work.TryDequeue(out Action? work) ? work : null;
    }

    private void Grow(RemoteDirectory directory)
    {
        uint wanted;
        lock (_driver!.Gate)
            wanted = directory.Wanted;
        if (wanted <= directory.Units)
            return;
        uint more = wanted < DoublingUnits ? wanted : wanted / 4;
        uint units = Math.Min(wanted + more, DirectoryFormat.Units);
        long beganMs = Environment.TickCount64;
        CallException? refusal = null;
        try
        {
            Result result = Resize(directory, units);
            // A tenant may be left with less room than that.
            while (result.Error == RumError.OutOfMemory && units > wanted)
                result = Resize(directory, units = wanted + ((units - wanted) / 4));
            if (result.Error != RumError.None)
                refusal = new CallException(result.Error, result.Message);
        }
        catch (CallException failure)
        {
            if (failure.Error == RumError.Unavailable && KeepsWaiting(directory, beganMs))
                return;
            refusal = failure;
        }
        _unansweredSinceMs = 0;
        // Nothing may go there by a view from before.
        if (refusal is null)
            MakeWays();
        lock (_driver.Gate)
        {
            directory.Wanted = 0;
            directory.Refusal = refusal;
            if (refusal is null)
                directory.Units = units;
        }
        _driver.LookAgain();
    }

    private bool KeepsWaiting(RemoteDirectory directory, long beganMs)
    {
        if (_unansweredSinceMs == 0)
        {
            _unansweredSinceMs = beganMs;
            Host.Say($"rum: {directory.Title} must grow, and waits for the council; see 'rum status'");
        }
        Look();
        return _timeout == TimeSpan.Zero || Environment.TickCount64 - _unansweredSinceMs < _timeout.TotalMilliseconds;
    }

    private Result Resize(RemoteDirectory directory, uint units) =>
        _council.Execute(
            new Resize(_council.Session, directory.Handle.Segment, (long)units << DirectoryFormat.UnitShift)
        );
}
