using Rum.Core.Council;

namespace Rum.Silo.Control;

/// <summary>
/// The time that the silos share: that of the majority of their machines' clocks, or without a majority that of the
/// silo that has run longest. Between comparisons it follows the monotonic clock, so setting one machine's clock has no
/// effect. It compares clocks only while it is being read. Any thread.
/// </summary>
internal sealed class ClusterClock(TimeProvider machine, Func<ClockPeers> askPeers) : TimeProvider
{
    private const long ToleranceMs = 1000;
    private const long ValidMs = 30_000;

    private readonly long _began = machine.GetTimestamp();
    private readonly Lock _lock = new();
    private Task _comparing = Task.CompletedTask;
    private volatile Setting? _setting;

    public override long TimestampFrequency => machine.TimestampFrequency;

    /// <summary>What it tells other silos.</summary>
    public ClockReading Reading
    {
        get
        {
            long uptimeMs = (long)machine.GetElapsedTime(_began).TotalMilliseconds;
            return new(machine.GetUtcNow().ToUnixTimeMilliseconds(), uptimeMs + _setting?.ClusterMs ?? 0, uptimeMs);
        }
    }

    public override long GetTimestamp() => machine.GetTimestamp();

    /// <summary>The machine's time until <see cref="TrySetAsync"/> has succeeded.</summary>
    public override DateTimeOffset GetUtcNow()
    {
        ClockReading own = Reading;
        if (IsDue(own))
            _ = StartComparing();
        return DateTimeOffset.FromUnixTimeMilliseconds(TimeOf(own));
    }

    /// <summary>Compares clocks if that is due. False if the time is unknown, because silos are unreachable.</summary>
    public async Task<bool> TrySetAsync()
    {
        if (IsDue(Reading))
            await StartComparing().ConfigureAwait(false);
        return _setting is not null;
    }

    private static long TimeOf(ClockReading silo) => silo.ClusterMs == 0 ? silo.WallMs : silo.ClusterMs;

    // The first of these times that enough others are close to.
    private static long? Agreed(List<long> times, int majority) =>
        times
            .Where(one => times.Count(other => Math.Abs(one - other) <= ToleranceMs) >= majority)
            .Select(static one => (long?)one)
            .FirstOrDefault();

    private bool IsDue(ClockReading own) =>
        _setting is not { } setting
        || own.UptimeMs - setting.AtUptimeMs >= ValidMs
        || Math.Abs(own.WallMs - own.UptimeMs - setting.WallMs) > ToleranceMs;

    private Task StartComparing()
    {
        lock (_lock)
            return _comparing.IsCompleted ? _comparing = Task.Run(CompareAsync) : _comparing;
    }

    // Times are kept as of this silo's start, which makes readings from different moments comparable.
    private async Task CompareAsync()
    {
        ClockPeers peers = askPeers();
        ClockReading own = Reading;
        long wallMs = own.WallMs - own.UptimeMs;
        List<long> walls = [wallMs];
        (bool IsSet, long UptimeMs, long ClusterMs) senior = (own.ClusterMs != 0, 0, TimeOf(own) - own.UptimeMs);
        bool allAnswered = true;
        await foreach (Task<CouncilAnswer?> asked in Task.WhenEach(peers.Answers).ConfigureAwait(false))
        {
            CouncilAnswer? answer = await asked.ConfigureAwait(false);
            allAnswered &= answer is not null;
            // Silos before 0.5 refuse the request.
            if (answer is not ClockAnswer { Reading: var peer })
                continue;
            long uptimeMs = Reading.UptimeMs;
            walls.Add(peer.WallMs - uptimeMs);
            var candidate = (peer.ClusterMs != 0, peer.UptimeMs - uptimeMs, TimeOf(peer) - uptimeMs);
            senior = candidate.CompareTo(senior) > 0 ? candidate : senior;
            if (Agreed(walls, peers.Majority) is not null)
                break;
        }
        if ((Agreed(walls, peers.Majority) ?? (allAnswered ? senior.ClusterMs : _setting?.ClusterMs)) is { } clusterMs)
            _setting = new(clusterMs, wallMs, own.UptimeMs);
    }

    // The cluster's and the machine's time at this silo's start, by the comparison at that uptime.
    private sealed record Setting(long ClusterMs, long WallMs, long AtUptimeMs);
}
