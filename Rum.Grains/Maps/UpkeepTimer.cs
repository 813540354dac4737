namespace Rum.Grains.Maps;

/// <summary>When a partition's next step of upkeep is due. Only the task that runs the partition sets it.</summary>
internal sealed class UpkeepTimer(Action wake) : IDisposable
{
    public const long Never = long.MaxValue;

    // Expiry follows the wall clock, which may be set meanwhile.
    private const long DelayMsMax = 600_000;

    private readonly Timer _timer = new(_ => wake());
    private long _dueMs = Never;

    public bool IsSet => Volatile.Read(ref _dueMs) != Never;

    public bool IsDue => Environment.TickCount64 >= Volatile.Read(ref _dueMs);

    public void Set(long delayMs)
    {
        long boundedMs = Math.Min(delayMs, DelayMsMax);
        Volatile.Write(ref _dueMs, delayMs == Never ? Never : Environment.TickCount64 + boundedMs);
        _timer.Change(delayMs == Never ? Timeout.Infinite : boundedMs, Timeout.Infinite);
    }

    /// <summary>Makes it due no later than after a delay.</summary>
    public void Advance(long delayMs)
    {
        if (Environment.TickCount64 + delayMs < _dueMs)
            Set(delayMs);
    }

    public void Dispose() => _timer.Dispose();
}
