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

    // Working ahead of a scan needs another CPU. Each fault of a scan counts as several others.
    private const int ScanFaultWeight = 5,
        ScanningFrom = 9,
        ScanningMax = 16;

    private const long PauseNsMin = 500_000,
        PauseNsMax = 64_000_000;

    private int _thread;
    private int _run;
    private int _scanning;
    private long _lastNs;
    private long _pauseNs;
    private long _nextNs;
    private long _shared;
    private long _ahead;
    private bool _shares;

    /// <summary>Notes a fault while the CPU isn't shared. True: it may be now.</summary>
    internal bool IsDue(int thread, long ahead, long nowNs)
    {
        if (_shares)
        {
            _pauseNs = _shared >= PayingFaults ? _pauseNs / 4 : Math.Clamp(2 * _pauseNs, PauseNsMin, PauseNsMax);
            (_shares, _nextNs) = (false, _lastNs + _pauseNs);
        }

        _run = thread == _thread && nowNs - _lastNs <= GapNsMax ? Math.Min(_run + 1, RunFaults) : 1;
        (_thread, _lastNs) = (thread, nowNs);
        return !IsScanning(ahead) && _run == RunFaults && nowNs >= _nextNs;
    }

    /// <summary>It is, with the thread of that fault.</summary>
    internal void Begin() => (_shares, _shared, _run) = (true, 0, 0);

    /// <summary>Notes a fault while it is. False: that is to end.</summary>
    internal bool GoesOn(int thread, long ahead, long nowNs)
    {
        (_shared, _lastNs) = (_shared + 1, nowNs);
        return !IsScanning(ahead) && thread == _thread;
    }

    private bool IsScanning(long ahead)
    {
        _scanning = Math.Clamp(_scanning + (ahead != _ahead ? ScanFaultWeight : -1), 0, ScanningMax);
        _ahead = ahead;
        return _scanning >= ScanningFrom;
    }
}
