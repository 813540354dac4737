namespace Rum.Grains.Hosting;

/// <summary>
/// The machine's time at creation, advanced by the monotonic clock. Orleans' timers wait for a time of day, so setting
/// the machine's clock back would stop its probes and its reads of the membership table for that long.
/// </summary>
internal sealed class SteadyTime : TimeProvider
{
    private readonly DateTimeOffset _began = System.GetUtcNow();
    private readonly long _beganAt = System.GetTimestamp();

    public override DateTimeOffset GetUtcNow() => _began + GetElapsedTime(_beganAt);
}
