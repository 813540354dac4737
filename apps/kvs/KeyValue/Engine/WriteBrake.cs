using System.Diagnostics;
using Rum.KeyValue.Network;

namespace Rum.KeyValue.Engine;

/// <summary>
/// Slows writers down while the cleaning of a log is behind: it has one thread and they have many, so nothing else
/// bounds what the log takes.
/// </summary>
internal sealed class WriteBrake
{
    // Of all clients together: the most where the log is just beyond its bound, and half as much with each step.
    private const double BytesPerSecondMax = 64 << 20,
        BytesPerSecondMin = 1 << 20,
        Step = 0.01;

    private static readonly TimeSpan WaitMax = TimeSpan.FromMilliseconds(200);

    private readonly Lock _lock = new();
    private readonly long _begun = Stopwatch.GetTimestamp();

    // When what was written so far is paid for.
    private TimeSpan _paid;

    /// <summary>Waits for as long as so many bytes may take at a <see cref="LogCompactor.Excess"/>.</summary>
    public void Wait(int bytes, double excess)
    {
        double rate = Math.Max(BytesPerSecondMin, BytesPerSecondMax / Math.Pow(2, excess / Step));
        TimeSpan now = Stopwatch.GetElapsedTime(_begun),
            price = TimeSpan.FromSeconds(bytes / rate),
            wait;
        lock (_lock)
        {
            wait = (_paid > now ? _paid - now : TimeSpan.Zero) + price;
            wait = wait < WaitMax ? wait : WaitMax;
            _paid = now + wait;
        }
        if (wait.TotalMilliseconds < 1)
            return;
        ServingThread.MayBlock();
        Thread.Sleep(wait);
    }
}
