using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Council;

namespace Rum.Silo.Control;

/// <summary>
/// Reports exited processes to the leader until their sessions have ended. The leader keeps a report only in memory,
/// and only for one renewal counter, so it is repeated after an election or a late heartbeat. Any thread adds.
/// </summary>
internal sealed class ExitReports(ICouncil council, TimeProvider time)
{
    private const int WaitingMax = 65_536;

    // Heartbeats that were under way at the exit renew a lease once or twice. More than that prove the process alive.
    private const int RenewalsMax = 3;

    private static readonly TimeSpan GatherTime = TimeSpan.FromMilliseconds(100),
        RetryTime = TimeSpan.FromSeconds(1),
        RepeatTimeMax = TimeSpan.FromSeconds(30);

    private readonly Dictionary<SessionId, Report> _waiting = [];
    private readonly AsyncSignal _added = new(time);

    private TimeSpan Now => time.GetElapsedTime(0);

    public void Add(SessionId session)
    {
        lock (_waiting)
        {
            if (_waiting.Count < WaitingMax)
                _waiting.TryAdd(session, new Report(session));
        }
        _added.Set();
    }

    public async Task RunAsync(CancellationToken stop)
    {
        try
        {
            while (true)
            {
                await _added.WaitAsync(await SendDueAsync(stop), stop);
                await Task.Delay(GatherTime, time, stop);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The sessions that are left get their grace period.
        }
    }

    /// <summary>Returns the time until the next report is due.</summary>
    internal async Task<TimeSpan> SendDueAsync(CancellationToken stop)
    {
        Report[] due;
        lock (_waiting)
            due = [.. _waiting.Values.Where(it => it.Due <= Now)];
        foreach (Report[] batch in due.Chunk(SessionClaim.BatchMax))
        {
            IReadOnlyList<SessionStanding>? standings = await AskAsync(batch, stop);
            lock (_waiting)
            {
                for (int i = 0; i < batch.Length; i++)
                    Conclude(batch[i], standings?[i]);
            }
        }
        lock (_waiting)
        {
            return _waiting.Count == 0
                ? Timeout.InfiniteTimeSpan
                : TimeSpan.FromTicks(Math.Max(0, (_waiting.Values.Min(static it => it.Due) - Now).Ticks));
        }
    }

    private async Task<IReadOnlyList<SessionStanding>?> AskAsync(Report[] batch, CancellationToken stop)
    {
        // The first claim has no counter yet, and is only a question.
        SessionClaim[] claims = Array.ConvertAll(batch, static it => new SessionClaim(
            it.Session,
            it.Counter == 0 ? SessionStep.None : SessionStep.Exit,
            it.Counter
        ));
        try
        {
            return (await council.AskAsync(new ReviewSessions(claims), stop) as StandingsAnswer)?.Standings;
        }
        catch (CouncilUnreachableException)
        {
            return null;
        }
    }

    private void Conclude(Report report, SessionStanding? answer)
    {
        if (answer is not { } standing)
        {
            report.Due = Now + RetryTime;
            return;
        }
        report.Renewals += report.Counter != 0 && standing.Counter > report.Counter ? 1 : 0;
        if (standing.Phase == SessionPhase.Expired || report.Renewals > RenewalsMax)
            _waiting.Remove(report.Session);
        long leftMs = standing.Counter == report.Counter ? standing.LeaseMs - standing.SilentMs : 0;
        report.Due = Now + TimeSpan.FromMilliseconds(Math.Clamp(leftMs, 0, RepeatTimeMax.TotalMilliseconds));
        report.Counter = standing.Counter;
    }

    private sealed class Report(SessionId session)
    {
        public SessionId Session => session;

        public ulong Counter { get; set; }

        public int Renewals { get; set; }

        public TimeSpan Due { get; set; }
    }
}
