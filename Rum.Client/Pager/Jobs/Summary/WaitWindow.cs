namespace Rum.Pager.Jobs;

/// <summary>
/// How long a job has waited for pages in the last 30 s. No second counts for more than itself, however many threads
/// waited, so a fault that has outlasted an outage counts for one second.
/// </summary>
internal sealed class WaitWindow(long startNs)
{
    internal const int Seconds = 30;

    private const long SecondNs = 1_000_000_000;

    private readonly long[] _waitedNs = new long[Seconds];
    private (long NowNs, long WaitedNs) _last = (startNs, 0);
    private long _count;

    internal int WaitedSeconds => (int)(_waitedNs.Sum() / SecondNs);

    /// <summary>
    /// Takes the job's total waiting. True if a second has ended, and it is more than half of the window.
    /// </summary>
    internal bool Add(long waitedNs, long nowNs)
    {
        if (nowNs - _last.NowNs < SecondNs)
            return false;
        double share = (double)(waitedNs - _last.WaitedNs) / (nowNs - _last.NowNs);
        (_waitedNs[_count++ % Seconds], _last) = ((long)(Math.Min(share, 1) * SecondNs), (nowNs, waitedNs));
        return _count >= Seconds && _waitedNs.Sum() > Seconds * SecondNs / 2;
    }
}
