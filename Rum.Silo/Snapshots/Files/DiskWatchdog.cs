namespace Rum.Silo.Snapshots.Files;

/// <summary>
/// Turns a disk that hangs into one that fails. Work runs on another thread, and is abandoned when it stalls.
/// No other work starts until it has returned, so a hung disk holds one thread. One caller at a time.
/// </summary>
internal sealed class DiskWatchdog(TimeProvider time)
{
    public const string Reason = "its disk has not responded for two minutes";

    private const long SyncBytesPerSecondMin = 4 << 20;
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private volatile Task _abandoned = Task.CompletedTask;
    private long _steps,
        _syncSeconds;

    /// <summary>Any thread.</summary>
    public bool IsHung => !_abandoned.IsCompleted;

    /// <summary>Called by the work after each step, with the bytes that its next step syncs.</summary>
    public void Progress(long syncBytes = 0)
    {
        Volatile.Write(ref _syncSeconds, syncBytes / SyncBytesPerSecondMin);
        Interlocked.Increment(ref _steps);
    }

    /// <summary>Throws <see cref="IOException"/> if the disk hangs.</summary>
    public async Task<T> RunAsync<T>(Func<Task<T>> work, CancellationToken stop)
    {
        if (IsHung)
            throw new IOException(Reason);
        Progress();
        Task<T> running = Task.Run(work, stop);
        for (long seen = 0; seen != Volatile.Read(ref _steps); )
        {
            seen = Volatile.Read(ref _steps);
            // The work observes the token itself: the pages that it reads must outlive it.
            Task waiting = running.WaitAsync(
                Timeout + TimeSpan.FromSeconds(Volatile.Read(ref _syncSeconds)),
                time,
                CancellationToken.None
            );
            await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (running.IsCompleted)
                return await running;
        }
        _abandoned = running;
        throw new IOException(Reason);
    }
}
