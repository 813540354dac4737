namespace Rum.Pager.Paging;

/// <summary>
/// When the pager shares a CPU with the program (<see cref="IdleClass"/>): it tries after a few faults of one thread.
/// How often they come says little, since waking an idle CPU of a virtual machine can take a millisecond: faults are
/// rarest where sharing helps most. So each try that doesn't pay doubles the pause before the next.
/// </summary>
internal sealed class CpuSharing
{
    /// <summary>So many faults in a row begin it, with gaps of at most <see cref="GapNsMax"/>.</summary>
    internal const int RunFaults = 4;

    internal const long GapNsMax = 4_000_000;

    /// <summary>So many faults save about as much time as the pager may starve at the end.</summary>
    internal const int PayingFaults = 64;

    /// <summary>So many pages are better fetched on another CPU if they last for <see cref="WindowNs"/>.</summary>
    internal const int WindowPages = 16;

    internal const long WindowNs = 250_000;

    private const long PauseNsMin = 500_000,
        PauseNsMax = 64_000_000;

    private int _thread;
    private int _run;
    private int _windows;
    private long _lastNs;
    private long _pauseNs;
    private long _nextNs;
    private long _shared;
    private long _ahead;
    private bool _shares;

    /// <summary>Notes a fault while the CPU isn't shared. True: it may be now.</summary>
    internal bool IsDue(int thread, long nowNs)
    {
        if (_shares)
        {
            _pauseNs = _shared >= PayingFaults ? _pauseNs / 4 : Math.Clamp(2 * _pauseNs, PauseNsMin, PauseNsMax);
            (_shares, _nextNs) = (false, _lastNs + _pauseNs);
        }

        _run = thread == _thread && nowNs - _lastNs <= GapNsMax ? Math.Min(_run + 1, RunFaults) : 1;
        (_thread, _lastNs) = (thread, nowNs);
        return _run == RunFaults && nowNs >= _nextNs;
    }

    /// <summary>It is, with the thread of that fault; so many pages have been fetched ahead by now.</summary>
    internal void Begin(long ahead) => (_shares, _shared, _run, _windows, _ahead) = (true, 0, 0, 0, ahead);

    /// <summary>Notes a fault while it is. False: that is to end.</summary>
    internal bool GoesOn(int thread, long ahead, long nowNs)
    {
        bool isWindow = ahead - _ahead >= WindowPages && nowNs - _lastNs >= WindowNs;
        (_shared, _ahead, _lastNs) = (_shared + 1, ahead, nowNs);
        _windows = isWindow ? _windows + 1 : 0;
        return thread == _thread && _windows < RunFaults;
    }
}
