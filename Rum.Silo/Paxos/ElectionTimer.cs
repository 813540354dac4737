namespace Rum.Silo.Paxos;

/// <summary>
/// When a seat stands for election: after the leader's silence, later by chance, and later still after each failure.
/// </summary>
internal sealed class ElectionTimer(long electionNs, Func<int, int> random, long startNs)
{
    private long _leaderHeardNs = long.MinValue / 2;
    private int _failures;

    public long DueNs { get; private set; } = startNs;

    /// <summary>Waits anew for a leader.</summary>
    public void Restart(long nowNs) => DueNs = nowNs + Patience();

    /// <summary>An attempt has begun, and is given up when the timer is due.</summary>
    public void AwaitAnswers(long nowNs) => DueNs = nowNs + electionNs;

    public void LeaderSpoke(long nowNs) => (_leaderHeardNs, _failures) = (nowNs, 0);

    /// <summary>Whether a leader spoke so lately that nobody should replace it.</summary>
    public bool IsLed(long nowNs) => nowNs - _leaderHeardNs < electionNs / 2;

    /// <summary>Whether a silent leader is only busy, given the time at which its silo was last heard.</summary>
    public bool IsLeaderBusy(long siloHeardNs, long nowNs) =>
        nowNs - siloHeardNs < electionNs && nowNs - _leaderHeardNs < BusySeats.SilenceNsMax;

    /// <summary>Waits on if the leader is only busy.</summary>
    public bool TryPostpone(long siloHeardNs, long nowNs)
    {
        if (!IsLeaderBusy(siloHeardNs, nowNs))
            return false;
        Restart(siloHeardNs);
        return true;
    }

    public void Failed() => _failures++;

    public void Won() => _failures = 0;

    private long Patience()
    {
        long spread = electionNs << Math.Min(_failures, 4);
        return electionNs + (random(1000) * (spread / 1000));
    }
}
