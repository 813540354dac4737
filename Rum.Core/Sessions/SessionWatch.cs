using Rum.Core.Council;

namespace Rum.Core.Sessions;

/// <summary>
/// What one activation of a session's grain knows, and what it proposes to the leader when. It may miss renewals: those
/// by commands, those that bypass Orleans, and those that reach a duplicate activation. So a step takes effect only
/// when the leader has checked it, and a refusal corrects the state. Monotonic nanoseconds; one thread.
/// </summary>
internal sealed class SessionWatch(SessionId session, long firstQuestionNs)
{
    private const long RetryNs = 500_000_000;
    private const long PauseNsMin = 10_000_000;

    // Without heartbeats, only a question reveals that the session was closed, or that a new leader renewed it.
    private const long ActiveQuestionNs = 30_000_000_000,
        UnresponsiveQuestionNsMin = 1_000_000_000,
        UnresponsiveQuestionNsMax = 8_000_000_000;

    private bool _isAnswerOvertaken;

    /// <summary>Null until the first heartbeat or answer.</summary>
    public SessionLife? Life { get; private set; }

    public bool HasEnded => Life is { Phase: SessionPhase.Expired };

    /// <summary>When to call <see cref="Propose"/>.</summary>
    public long DueNs { get; private set; } = firstQuestionNs;

    /// <summary>Takes a heartbeat that the leader has counted, or the state of an activation that migrated.</summary>
    public void Hear(SessionStanding standing, long nowNs)
    {
        _isAnswerOvertaken = true;
        Adopt(standing, nowNs);
    }

    /// <summary>Each proposal is followed by <see cref="Conclude"/> before the next.</summary>
    public SessionClaim Propose(long nowNs)
    {
        _isAnswerOvertaken = false;
        return new SessionClaim(session, Life?.StepAt(nowNs) ?? SessionStep.None, Life?.Counter ?? 0);
    }

    /// <summary>Takes the leader's answer; null if none came.</summary>
    public void Conclude(SessionStanding? answer, long nowNs)
    {
        if (answer is not { } standing)
            DueNs = Math.Max(DueNs, nowNs + RetryNs);
        else if (!_isAnswerOvertaken || standing.Phase == SessionPhase.Expired)
            Adopt(standing, nowNs);
    }

    private void Adopt(SessionStanding standing, long nowNs)
    {
        if (HasEnded)
            return;
        var life = SessionLife.From(standing, nowNs);
        long questionNs =
            life.Phase == SessionPhase.Active
                ? ActiveQuestionNs
                : Math.Clamp(life.LeaseNs, UnresponsiveQuestionNsMin, UnresponsiveQuestionNsMax);
        Life = life;
        DueNs = HasEnded ? long.MaxValue : Math.Clamp(life.DueNs, nowNs + PauseNsMin, nowNs + questionNs);
    }
}
