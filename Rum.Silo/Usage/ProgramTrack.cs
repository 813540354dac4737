using System.Globalization;
using Rum.Core.Configuration;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.Core.Wire;

namespace Rum.Silo.Usage;

/// <summary>
/// The statistics of a program's heartbeats, kept by its grain or by the leader. Rates are by the program's own clock,
/// so delays on the way do not distort them. Immutable.
/// </summary>
internal sealed class ProgramTrack
{
    public const int BytesMax =
        SessionShapes.ProgramBytesMax + 9 + 1 + (RecentMax * SessionShapes.TotalsBytesMax) + 1 + (PointsMax * 3 * 5);

    private const int PointsMax = (HistorySeconds * 1000 / StepMs) + 1;
    private const int StepMs = 3000;
    private const int RecentMax = 4;
    private const int HistorySeconds = 300;

    // Heartbeats are at most 10 s apart.
    private const long StaleNs = 25_000_000_000;
    private const int NoticeableWaitPercent = 5;
    private const double HelpfulShare = 0.8;

    private readonly ProgramStatus _status;
    private readonly long _heardNs;

    // The totals at the latest steps, oldest first.
    private readonly ProgramTotals[] _recent;

    public ProgramTrack(ProgramStatus status, long nowNs)
        : this(status, nowNs, [status.Totals], []) { }

    private ProgramTrack(ProgramStatus status, long nowNs, ProgramTotals[] recent, PagingPoint[] history) =>
        (_status, _heardNs, _recent, History) = (status, nowNs, recent, history);

    public ProgramIdentity Identity => _status.Identity;

    /// <summary>The last five minutes, oldest first.</summary>
    public PagingPoint[] History { get; }

    private static Shape<PagingPoint> Point =>
        (ref f, it) => new((int)f.Count(it.Second), (int)f.Count(it.FaultsPerSecond), (int)f.Count(it.WaitPercent));

    /// <summary>Null if the bytes are not a track.</summary>
    public static ProgramTrack? Read(ref SpanReader from, long nowNs)
    {
        ProgramStatus status = from.Get(SessionShapes.Program);
        long heardNs = nowNs - from.Get(Shapes.Count);
        var recent = new ProgramTotals[from.UpTo(RecentMax)];
        for (int i = 0; i < recent.Length; i++)
            recent[i] = from.Get(SessionShapes.Totals);
        var history = new PagingPoint[from.UpTo(PointsMax)];
        for (int i = 0; i < history.Length; i++)
            history[i] = from.Get(Point);
        return from.Failed || recent.Length == 0 ? null : new ProgramTrack(status, heardNs, recent, history);
    }

    /// <summary>Extends a history with the points that another has before or after it.</summary>
    public static PagingPoint[] Join(PagingPoint[] history, IReadOnlyList<PagingPoint> other)
    {
        if (history.Length == 0)
            return [.. other];
        PagingPoint[] all =
        [
            .. other.Where(it => it.Second < history[0].Second),
            .. history,
            .. other.Where(it => it.Second > history[^1].Second),
        ];
        return Array.FindAll(all, it => it.Second >= all[^1].Second - HistorySeconds);
    }

    public void Write(ref SpanWriter to, bool withHistory, long nowNs)
    {
        to.Put(_status, SessionShapes.Program);
        to.Put(nowNs - _heardNs, Shapes.Count);
        to.U8((byte)_recent.Length);
        foreach (ProgramTotals totals in _recent)
            to.Put(totals, SessionShapes.Totals);
        PagingPoint[] history = withHistory ? History : [];
        to.U8((byte)history.Length);
        foreach (PagingPoint point in history)
            to.Put(point, Point);
    }

    /// <summary>The newer of two tracks of one program, with the history of both.</summary>
    public ProgramTrack Merge(ProgramTrack other)
    {
        ProgramTrack newer = OrNewer(other);
        return new(newer._status, newer._heardNs, newer._recent, Join(History, other.History));
    }

    public ProgramTrack OrNewer(ProgramTrack? other) =>
        other?._status.Totals.UptimeMs > _status.Totals.UptimeMs ? other : this;

    /// <summary>The track after one more heartbeat. A duplicate or overtaken one changes nothing.</summary>
    public ProgramTrack With(ProgramStatus status, long nowNs)
    {
        long uptimeMs = status.Totals.UptimeMs;
        if (uptimeMs <= _status.Totals.UptimeMs)
            return this;
        if (uptimeMs - _recent[^1].UptimeMs < StepMs)
            return new(status, nowNs, _recent, History);
        PagingUsage step = Between(_recent[^1], status);
        var point = new PagingPoint(
            int.CreateSaturating(uptimeMs / 1000),
            int.CreateSaturating(step.FaultsPerSecond),
            step.WaitPercent
        );
        IEnumerable<PagingPoint> kept = History
            .TakeLast(PointsMax - 1)
            .Where(it => it.Second >= point.Second - HistorySeconds);
        return new(status, nowNs, [.. _recent.TakeLast(RecentMax - 1), status.Totals], [.. kept, point]);
    }

    /// <summary>Null if the last heartbeat is too old to say anything about the present.</summary>
    public PagingUsage? PagingAt(long nowNs)
    {
        if (nowNs - _heardNs > StaleNs)
            return null;
        // After the first heartbeat that a new host gets, only the average since the program's start is known.
        PagingUsage paging = Between(_recent[0] == _status.Totals ? default : _recent[0], _status);
        if (paging.WaitPercent < NoticeableWaitPercent)
            return paging with { Advice = "It hardly waits for page faults." };
        if (paging.FaultsPerSecond == 0)
            return paging with { Advice = "It waits for pages that do not arrive. Check the silos with rum status." };
        bool helps = paging.FaultsWithTwice <= paging.FaultsPerSecond * HelpfulShare;
        long limit = Math.Min(paging.LocalLimitBytes, long.MaxValue / 3);
        return paging with
        {
            NeedsMemory = helps,
            Advice = string.Create(
                CultureInfo.InvariantCulture,
                $"{(helps ? "It needs more local memory" : "Twice the local memory would help little")}: "
                    + $"its {paging.FaultsPerSecond:#,0} faults a second would be about "
                    + $"{paging.FaultsWithHalfMore:#,0} with {ByteSize.Format(limit * 3 / 2)}, "
                    + $"and {paging.FaultsWithTwice:#,0} with {ByteSize.Format(limit * 2)}."
            ),
        };
    }

    private static PagingUsage Between(ProgramTotals then, ProgramStatus status)
    {
        ProgramTotals now = status.Totals;
        double seconds = Math.Max(now.UptimeMs - then.UptimeMs, 100) / 1e3;
        long Rate(long more) => (long)Math.Round(Math.Max(more, 0) / seconds);

        long faults = Rate(now.Faults - then.Faults);
        // A fault's time is counted only once it is resolved.
        bool hangs = status.FaultsWaiting > 0 && now.Faults == then.Faults && seconds >= 1;
        return new PagingUsage(
            status.LocalBytes,
            status.LocalLimitBytes,
            status.Transport,
            faults,
            Rate(now.BytesRead - then.BytesRead),
            Rate(now.BytesWritten - then.BytesWritten),
            status.FaultP50Ns,
            status.FaultP99Ns,
            hangs ? 100 : (int)Math.Min(Math.Round(Rate(now.WaitedNs - then.WaitedNs) / 1e7), 100),
            Math.Min(Rate(now.FaultsWithHalfMore - then.FaultsWithHalfMore), faults),
            Math.Min(Rate(now.FaultsWithTwice - then.FaultsWithTwice), faults)
        );
    }
}
