using System.Net;
using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Sessions;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers;
using Rum.FastPath.Linux;
using Rum.Pager.Common;

namespace Rum.Pager.Session;

// The control thread. Everything here runs on it, or before it starts, or after it ended.
internal sealed partial class CouncilSession
{
    private Func<ProgramStatus>? _status;
    private bool _wholeView;
    private const int AnnounceMsMax = 250;

    private long _renewedNs;

    // The last answered heartbeat. It counts once its view is here, because a revocation comes with that.
    private (long AskedNs, ulong ViewDecree) _answered;
    private ulong _revokedUpTo;
    private int _probeWanted;
    private bool _wasAnswered;

    /// <summary>The lease that the council has granted. Any thread.</summary>
    public int LeaseMs => _leaseMs;

    /// <summary>Whether the council renewed the lease less than a lease ago. Any thread.</summary>
    public bool IsFresh => MonotonicClock.NowNs - Volatile.Read(ref _renewedNs) < _leaseMs * 1_000_000L;

    /// <summary>
    /// Has heartbeats sent until the council answers one. Any other thread. Throws <see cref="CallException"/>.
    /// </summary>
    public void Probe(TimeSpan patience)
    {
        long asked = MonotonicClock.NowNs;
        lock (_viewGate)
        {
            while (Volatile.Read(ref _renewedNs) < asked)
            {
                if (_ended || _stopping)
                    throw Ended();
                if (MonotonicClock.NowNs - asked >= patience.TotalNanoseconds)
                    throw NoAnswer(incompatible: false);
                Volatile.Write(ref _probeWanted, 1);
                _wake.Set();
                Monitor.Wait(_viewGate, RecoveryPause);
            }
        }
    }

    private void Loop()
    {
        _course.Begin(_leaseMs, MonotonicClock.NowNs);
        // The first heartbeat is seconds away. The answer does not matter, and does not delay the program's exit.
        Exchange(_line, new NoteProgram(Session, _status!()), _course.CallTimeout, _over.Token, out _);
        while (!_stopping && !_ended)
        {
            long wait = Math.Min(_course.WaitNs(MonotonicClock.NowNs), KeyWaitNs);
            if (wait > 0)
                _wake.WaitOne((int)Math.Min((wait + 999_999) / 1_000_000, int.MaxValue));
            Upkeep();
        }
    }

    /// <summary>What is due.</summary>
    private void Upkeep()
    {
        if (CheckKey() | _course.TryBeat(MonotonicClock.NowNs) | Interlocked.Exchange(ref _probeWanted, 0) != 0)
        {
            long asked = MonotonicClock.NowNs;
            CouncilAnswer? answer = TryAsk(new Heartbeat(Session) { Status = _status!() }, _course.CallTimeout);
            // The grain's silo may have failed with its rack, and trying its neighbors could outlast the lease. So the
            // search starts again with the voters, once.
            if (answer is null && _wasAnswered && _leaseMs >= SessionCourse.RedirectLeaseMsMin && _silos.Length > 0)
                _client.TurnTo(_silos[0]);
            _wasAnswered = answer is not null;
            if (answer is { Error: RumError.None })
                _answered = (asked, answer.ViewDecree);
            CountRenewal();
            JudgeRefusal(answered: answer is not null);
            if (answer is { Error: RumError.None } && !_stopping)
                _exit.Keep(_view, Session, asked);
            if (_routesBroken())
                _viewChanged(_view);
        }
        if (_ended || _stopping || !_course.TryFetch())
            return;
        ClusterView before = _view;
        // A late answer is dropped, so a slow leader needs a longer call. That is two thirds of the lease at most.
        bool isBusy = MonotonicClock.NowNs < Volatile.Read(ref _busyUntilNs);
        if (!TryFetchView(_course.CallTimeout * (isBusy ? 4 : 1)))
        {
            if (!_incompatible)
                _course.Doubt();
            return;
        }
        CountRenewal();

        // The same view, and yet a way is broken: the silo hung up on us, or was not ready for us. Each report tries
        // again.
        if (ReferenceEquals(before, _view) && _routesBroken())
            _viewChanged(_view);
    }

    private void CountRenewal()
    {
        if (_answered.AskedNs <= _renewedNs || _answered.ViewDecree > _view.Decree)
            return;
        Volatile.Write(ref _renewedNs, _answered.AskedNs);
        lock (_viewGate)
            Monitor.PulseAll(_viewGate);
    }

    private IPEndPoint? AnnounceExit(PeerAddress silo, ushort port)
    {
        PeerAddress council = _client.Current;
        _client.TurnTo(silo);
        TimeSpan timeout = TimeSpan.FromMilliseconds(Math.Min(_leaseMs / 6, AnnounceMsMax));
        CouncilAnswer? answer = Exchange(_line, new WatchExit(Session, port), timeout, _over.Token, out _);
        _client.TurnTo(council);
        return answer is { Error: RumError.None } && IPEndPoint.TryParse(answer.Message, out var address)
            ? address
            : null;
    }

    private void FetchView(TimeSpan patience)
    {
        long end = MonotonicClock.NowNs + (long)patience.TotalNanoseconds;
        while (true)
        {
            if (!TryFetchView(patience))
                throw NoAnswer(_incompatible);
            // A new cluster's council answers a moment before its own silo has joined.
            if (_view.Members.Count > 0 || MonotonicClock.NowNs >= end)
                return;
            Thread.Sleep(PendingPause);
        }
    }

    private bool TryFetchView(TimeSpan timeout)
    {
        // A change that doesn't fit, which should not be, is no reason to go on with an old view.
        CouncilAnswer? answer = TryAsk(
            new GetView(_view.Decree, Session)
            {
                Changes = _view.Decree != 0 && !_wholeView,
                RevokedUpTo = _revokedUpTo,
            },
            timeout
        );
        if (answer is RevokedAnswer revoked)
        {
            foreach (SegmentId segment in revoked.Segments)
                SegmentRevoked?.Invoke(segment);
            _revokedUpTo = revoked.Decree;
        }

        if (answer is null or RevokedAnswer)
            return false;
        if (answer.Error is not RumError.None and not RumError.SessionExpired && Session.Value == 0)
            throw new CallException(answer.Error, answer.Message);
        ClusterView? newer = (answer as ViewAnswer)?.Over(_view);
        _wholeView = newer is null && answer is ViewAnswer { Change: not null };
        if (newer is { } view && view.Decree > _view.Decree)
        {
            // From here on silos of other clusters refuse this session, and it takes no answer from them.
            _client.Generation = _generation = view.FrameGeneration;
            _client.Follow(_silos = ControlClient.PeersOf(view.Members));
            Volatile.Write(ref _view, view);
            _course.Has = view.Decree;
            _viewChanged(view);
            lock (_viewGate)
            {
                _routedDecree = view.Decree;
                Monitor.PulseAll(_viewGate);
            }
        }
        return !_wholeView;
    }

    /// <summary>One question; null: no answer that can be read came in time.</summary>
    private CouncilAnswer? TryAsk(CouncilRequest request, TimeSpan timeout)
    {
        CouncilAnswer? answer = Exchange(_line, request, timeout, default, out _incompatible);
        if (answer is not null)
            Receive(answer);
        return answer;
    }
}
