namespace Rum.Pager.Paging;

/// <summary>
/// Whether the pager thread polls for the next fault before it blocks. Where a CPU is idle the kernel wakes the program
/// there, and a blocked pager then costs each fault a second wake-up of an idle CPU, as much as all the rest. On the
/// program's own CPU, or between rare faults, polling is waste: so each poll in vain doubles the waits that go without.
/// </summary>
internal sealed class FaultPolling
{
    /// <summary>How long a poll lasts.</summary>
    internal const long WindowNs = 30_000;

    private const int BackOffMax = 1023;

    private int _backOff;
    private int _skips;

    /// <summary>Asked once for each wait.</summary>
    internal bool IsDue()
    {
        if (_skips == 0)
            return true;
        _skips--;
        return false;
    }

    /// <summary>A fault came while the thread polled.</summary>
    internal void Caught() => _backOff /= 2;

    /// <summary>None did.</summary>
    internal void Missed() => (_skips, _backOff) = (_backOff, Math.Min(2 * _backOff + 1, BackOffMax));
}
