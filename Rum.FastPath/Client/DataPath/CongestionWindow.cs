namespace Rum.FastPath.Client;

/// <summary>
/// Congestion control for one direction of a port: how many pages may be in flight to or from all its silos together,
/// since they share the link to this machine. The client drives it for replies too, by what it requests.
/// </summary>
/// <remarks>
/// Loss shrinks the window as it does TCP's, and it grows at a similar rate, so the two share a short queue. Delay
/// shrinks it only while more than <see cref="BacklogPages"/> of its own pages are queued: that keeps a long queue
/// short, and leaves it a share against a TCP flow that fills one. Requests are paced over the path's base round trip.
/// Where more programs meet than a queue holds pages, the window falls below one page: one then goes every few round
/// trips.
/// </remarks>
internal sealed class CongestionWindow
{
    /// <summary>Pages beyond the window that requests on demand may have in flight.</summary>
    public const int DemandPages = 4;

    private const double InitialPages = 3,
        SmallPages = 16,
        RestartPages = 2,
        PagesMin = 1.0 / 200,
        PagesMax = 4096,
        BacklogPages = 32,
        AfterLoss = 0.7,
        AfterLossBelowOne = 0.85,
        AfterDelay = 0.9,
        SlowStartGain = 1.5;
    private const long QueueNsMax = 500_000,
        SlowStartQueueNsMax = 4_000_000,
        PauseNsMax = 4_000_000_000;

    // The backlogs of many programs add up, and heartbeats wait in the same queue. A longer round trip counts as loss.
    private const long RoundTripNsMax = 250_000_000;

    // A link is crowded after so many timeouts in a row, which random loss seldom causes, until so many pages in a row
    // arrive.
    private const int CrowdedTimeouts = 8,
        CrowdedPages = 6;

    // The smallest window multiplies the round trip by 200, so one late reply would stall a fast link for seconds.
    private const int RecentRoundTripsMax = 8;

    // Small windows grow slowly until so many pages in a row have arrived, and then ever faster. Otherwise the programs
    // on a crowded link would lose so many pages that chance decided their shares.
    private const int CautiousPages = 8;
    private const double StepBelowOne = 1.0 / 128;

    // Pacing lets this much go at once: timers are not more precise.
    private const int BurstPages = 4;
    private const long BurstNs = 200_000;

    private double _size = InitialPages,
        _slowStartEnd = PagesMax;
    private int _crowdedPages,
        _pagesSinceLoss;
    private RecentRoundTrip _recent;
    private long _pacedUntilNs,
        _lastRoundTripNs,
        _reducedNs = -1;

    // The round trip at the last loss, when the queue was full. 0: there was no long queue, as with random loss.
    private long _fullRoundTripNs;
    private long _baseRoundTripNs;

    // A round ends when a request that was sent in it is answered. Its least delay is that of the standing queue.
    private long _roundStartNs,
        _roundPages,
        _roundQueueNs = long.MaxValue;
    private bool _roundWasLimited,
        _lastRoundWasLimited,
        _roundWasSlow,
        _lastRoundWasSlow;

    /// <summary>Pages that may be in flight.</summary>
    public int Size => Math.Max((int)_size, 1);

    /// <summary>A write is not split, so a new one must fit a small window.</summary>
    public int WritePagesMax => _size < SmallPages ? Size : int.MaxValue;

    /// <summary>Whether even probes would overload the link. Nothing is then repeated outside of its pace.</summary>
    public bool IsCrowded => _size < 1 && _crowdedPages > 0;

    /// <summary>The time between two pages at this window's rate.</summary>
    public long GapNs => (long)Math.Min(RoundTripNs / _size, PauseNsMax);

    private long RoundTripNs =>
        _recent.Ns == 0 ? _lastRoundTripNs : Math.Min(_lastRoundTripNs, RecentRoundTripsMax * _recent.Ns);

    private double PageStep =>
        _fullRoundTripNs == 0
            ? Math.Sqrt(_size) / 32
            : Math.Min(Math.Sqrt(_size) / 32, StepBelowOne) * Math.Max(_pagesSinceLoss / CautiousPages, 1);

    private double RoundStep =>
        _fullRoundTripNs != 0 && _pagesSinceLoss < 2 * CautiousPages ? Math.Min(_size / 50, 0.125) : 0.125;

    /// <summary>The most pages that have lately arrived within a base round trip. They wait in no queue.</summary>
    public int PathPages { get; private set; }

    public int InFlight { get; private set; }

    /// <summary>When pacing lets a waiting request go; <see cref="long.MaxValue"/> if none waits for that.</summary>
    public long DueNs { get; private set; } = long.MaxValue;

    /// <summary>All waiting requests are about to ask again.</summary>
    public void ForgetDue() => DueNs = long.MaxValue;

    /// <summary>
    /// How many pages of a request may go now; 0: it waits. One that cannot be split goes whole, if necessary alone.
    /// </summary>
    public int Grant(int pages, bool splits, bool onDemand, long baseRoundTripNs, long nowNs)
    {
        // In a window this small, the pages that come with a fault would multiply the program's share.
        onDemand &= pages == 1 || _size >= RestartPages;
        int room = Size - InFlight + (onDemand ? DemandPages : 0);
        _roundWasLimited |= Size - InFlight < pages;
        // Tiny parts would cost a request and a system call for each page.
        if (room < (splits ? Math.Min(pages, Math.Clamp(Size / 4, 1, 16)) : pages) && InFlight > 0)
            return 0;
        if (!onDemand && _pacedUntilNs > nowNs)
        {
            (DueNs, _roundWasLimited) = (_pacedUntilNs, true);
            return 0;
        }
        if (!splits)
            return pages;
        double paced = Math.Min(nowNs - _pacedUntilNs, BurstNs) / NsPerPage(baseRoundTripNs);
        return Math.Min(Math.Min(pages, room), onDemand ? pages : BurstPages + (int)Math.Min(paced, PagesMax));
    }

    public void Sent(int pages, long baseRoundTripNs, long nowNs)
    {
        (InFlight, _baseRoundTripNs) = (InFlight + pages, baseRoundTripNs);
        if (_size < 1)
            _pacedUntilNs = nowNs + Jitter.Shorten(GapNs, (ulong)nowNs);
        else
            _pacedUntilNs = Math.Max(_pacedUntilNs, nowNs - BurstNs) + (long)(pages * NsPerPage(baseRoundTripNs));
    }

    /// <summary>These pages have arrived.</summary>
    public void Delivered(int pages)
    {
        InFlight -= pages;
        _roundPages += pages;
        _crowdedPages = Math.Max(_crowdedPages - pages, 0);
        _pagesSinceLoss = Math.Min(_pagesSinceLoss + pages, 8 * CautiousPages);
        // A window that runs empty keeps no queue. Its replies have waited for a busy client instead.
        if (InFlight == 0)
            _roundQueueNs = 0;
        // Slow start grows only as far as the path delivers. A round's replies may all come before the next request.
        if ((_roundWasLimited || _lastRoundWasLimited) && _size < _slowStartEnd)
            _size += pages * (SlowStartGain - 1);
        else if (_size < 1 && pages > 0)
            _size += PageStep;
    }

    /// <summary>These pages are lost, or no longer waited for.</summary>
    public void Release(int pages) => InFlight -= pages;

    /// <summary>The round trip of any request, including a repeated one.</summary>
    public void AddSample(long roundTripNs)
    {
        _recent.Add(Math.Max(roundTripNs, 1));
        if (_size >= 1 || _fullRoundTripNs == 0 || _recent.Ns < 2 * _fullRoundTripNs)
            return;
        // The queue now holds more, so the window keeps its rate. It would have too few replies to grow by them.
        _size = Math.Min(_size * _recent.Ns / _fullRoundTripNs, 1);
        _fullRoundTripNs = _recent.Ns;
    }

    /// <summary>A request that was sent only once got its first reply.</summary>
    public void Measured(long sentNs, long baseRoundTripNs, bool wasOverdue, long nowNs)
    {
        // A silo's pause is no standing queue.
        if (wasOverdue && nowNs - sentNs < RoundTripNsMax)
            return;
        _lastRoundTripNs = nowNs - sentNs;
        _roundQueueNs = Math.Min(_roundQueueNs, nowNs - sentNs - baseRoundTripNs);
        // Any sample counts, so that large windows shrink most often.
        _roundWasSlow |= _lastRoundTripNs > RoundTripNsMax;
        if (sentNs < _roundStartNs)
            return;
        long pathPages = _roundPages * baseRoundTripNs / Math.Max(nowNs - _roundStartNs, 1);
        PathPages = (int)Math.Clamp(pathPages, PathPages * 7 / 8, PagesMax);
        if (_roundWasSlow && _lastRoundWasSlow)
            _size = _slowStartEnd = Math.Max(_size * AfterLoss, Math.Min(_size, 1));
        // A window that the program does not fill has proved nothing about the path.
        else if (_roundWasLimited)
        {
            double backlog = _size * _roundQueueNs / Math.Max(_roundQueueNs + baseRoundTripNs, 1);
            if (_roundQueueNs > QueueNsMax && backlog > BacklogPages)
                _size = _slowStartEnd = _size * AfterDelay;
            else if (_roundQueueNs > SlowStartQueueNsMax && _size < _slowStartEnd)
                _slowStartEnd = _size;
            else if (_size >= Math.Max(_slowStartEnd, 1))
                _size = Math.Min(_size + RoundStep + (_size / 128), PagesMax);
        }
        BeginRound(nowNs);
    }

    /// <summary>A packet was lost. False: the window has shrunk since it was sent, for the same congestion.</summary>
    public bool Lost(long sentNs, long roundTripNs, long nowNs)
    {
        // Measured is not called for repeated requests.
        _lastRoundTripNs = Math.Max(_lastRoundTripNs, roundTripNs);
        if (sentNs <= _reducedNs)
            return false;
        (_pagesSinceLoss, _fullRoundTripNs) = (0, _recent.Ns > _baseRoundTripNs + QueueNsMax ? _recent.Ns : 0);
        if (_crowdedPages > 0)
            _crowdedPages = CrowdedPages;
        // Slow start has gone on growing for a round since the loss.
        double factor =
            _size < _slowStartEnd ? AfterLoss / SlowStartGain
            : _size < 1 ? AfterLossBelowOne
            : AfterLoss;
        _size = _slowStartEnd = Math.Max(_size * factor, PagesMin);
        _reducedNs = nowNs;
        BeginRound(nowNs);
        return true;
    }

    /// <summary>After persistent congestion: slow start again, up to the size after the last loss.</summary>
    public void Restart(int timeouts, long nowNs)
    {
        (_size, _reducedNs) = (Math.Min(_size, RestartPages), nowNs);
        if (timeouts >= CrowdedTimeouts)
            _crowdedPages = CrowdedPages;
        BeginRound(nowNs);
    }

    private double NsPerPage(long baseRoundTripNs) =>
        Math.Max(baseRoundTripNs, 1) / (_size < _slowStartEnd ? _size * SlowStartGain : _size);

    private void BeginRound(long nowNs)
    {
        (_lastRoundWasLimited, _lastRoundWasSlow, _roundWasSlow) = (_roundWasLimited, _roundWasSlow, false);
        (_roundStartNs, _roundQueueNs, _roundWasLimited, _roundPages) = (nowNs, long.MaxValue, false, 0);
    }
}
