using Rum.FastPath.Linux;

namespace Rum.Pager.Paging;

/// <summary>
/// The thread that does what concerns several engines: it starts one when the load asks for it, moves cache capacity
/// between them, and has all of them close a region that was fenced. It sleeps while there are no faults.
/// </summary>
internal sealed class EngineBalancer : IDisposable
{
    private const long RoundNs = 10_000_000;

    // An attempt can hold up faults for a moment, so each failure doubles the pause before the next.
    private const long RetryNsMin = 100_000_000,
        RetryNsMax = 30_000_000_000;

    private readonly EngineGroup _group;
    private readonly BalancerAlarm _alarm;
    private readonly Action<string> _log;
    private readonly CacheShares _shares;
    private readonly CacheShares.Usage[] _usage = new CacheShares.Usage[LaneSet.Max];
    private readonly int[] _moves = new int[LaneSet.Max];
    private readonly Thread _thread;
    private long _retryNs;
    private long _nextStartNs;
    private volatile bool _stop;

    internal EngineBalancer(EngineGroup group, BalancerAlarm alarm, CacheShares shares, Action<string> log)
    {
        (_group, _alarm, _shares, _log) = (group, alarm, shares, log);
        _thread = group.StartThread("rum-balancer", Run);
    }

    public void Dispose()
    {
        _stop = true;
        _alarm.Wake();
        _thread.Join();
    }

    private void Run()
    {
        while (!_stop)
        {
            if (_alarm.TakeFenced())
                _group.CloseFenced();
            StartEngineIfAsked();
            _alarm.Wait(Balance() ? RoundNs : -1);
        }
    }

    private void StartEngineIfAsked()
    {
        foreach (PagerThread engine in _group.Engines)
        {
            uint lanes = engine.Load?.TakeOffer() ?? 0;
            if (lanes == 0 || MonotonicClock.NowNs < _nextStartNs)
                continue;
            try
            {
                _retryNs = _group.TrySplit(engine, lanes) ? 0 : Math.Clamp(2 * _retryNs, RetryNsMin, RetryNsMax);
                _nextStartNs = MonotonicClock.NowNs + _retryNs;
            }
            catch (Exception e)
            {
                // Only the preparation runs on this thread, and it has changed nothing.
                _nextStartNs = long.MaxValue;
                _log($"rum: continuing without more pager threads: {ResourceLimits.Explain(e) ?? e.Message}");
            }
        }
    }

    private bool Balance()
    {
        PagerThread[] engines = _group.Engines;
        if (engines.Length == 1)
            return false;
        Span<int> moves = _moves.AsSpan(0, engines.Length);
        for (int i = 0; i < engines.Length; i++)
            _usage[i] = engines[i].Engine.Share.Usage;
        bool active = _shares.Plan(_usage.AsSpan(0, engines.Length), moves);
        for (int to = 0; to < engines.Length; to++)
        {
            int collected = 0;
            for (int from = 0; from < engines.Length && collected < moves[to]; from++)
            {
                if (moves[from] >= 0)
                    continue;
                int wanted = Math.Min(-moves[from], moves[to] - collected),
                    given = engines[from].GiveCapacity(wanted);
                moves[from] = given < wanted ? 0 : moves[from] + given;
                _shares.Moved(from, -given);
                collected += given;
            }

            if (collected == 0)
                continue;
            engines[to].TakeCapacity(collected);
            _shares.Moved(to, collected);
        }

        return active;
    }
}
