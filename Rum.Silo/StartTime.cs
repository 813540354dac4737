using System.Diagnostics;

namespace Rum.Silo;

/// <summary>When this process started. Any thread.</summary>
internal sealed class StartTime(TimeProvider time)
{
    private readonly Lock _lock = new();
    private readonly TimeSpan _ageAtFirst = Age();
    private readonly long _first = time.GetTimestamp();
    private long _earliestMs = long.MaxValue;

    /// <summary>
    /// The Unix time of the start by the earliest setting of the clock so far. No time that this process has recorded
    /// lies before it, even if the clock was set back.
    /// </summary>
    public long EarliestMs()
    {
        long startedMs = (time.GetUtcNow() - time.GetElapsedTime(_first) - _ageAtFirst).ToUnixTimeMilliseconds();
        lock (_lock)
            return _earliestMs = Math.Min(_earliestMs, startedMs);
    }

    private static TimeSpan Age()
    {
        using var process = Process.GetCurrentProcess();
        return TimeSpan.FromTicks(Math.Max(0, (DateTime.UtcNow - process.StartTime.ToUniversalTime()).Ticks));
    }
}
