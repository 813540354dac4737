namespace Rum.Mount;

/// <summary>
/// Writes a mapping's changes to a file, and waits while the silos or the quota are full. Any thread.
/// </summary>
/// <param name="timeout">Zero for no limit.</param>
internal sealed class CapacityWait(FileNode node, TimeSpan timeout)
{
    // Refusals that are further apart belong to different shortages.
    private const long ShortageGapMs = 30_000;

    // A file without a name cannot be deleted to make room, and a process cannot exit while its write-back waits.
    private static readonly TimeSpan s_unnamedTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_retryPause = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private long _refusedMs = -ShortageGapMs,
        _fullSinceMs;

    public void Write(long offset, ReadOnlySpan<byte> from)
    {
        while (true)
        {
            try
            {
                node.Write(offset, from);
                return;
            }
            catch (OutOfRemoteMemoryException full)
            {
                if (!KeepsWaiting())
                    throw;
                // The kernel queues the closes of other files behind this, so rm may not free them yet.
                MountLog.Warn(
                    "the changes of a mapped file wait for capacity, which 'truncate -s 0' frees at once: "
                        + full.Message
                );
                Thread.Sleep(s_retryPause);
            }
        }
    }

    private bool KeepsWaiting()
    {
        TimeSpan limit =
            timeout > TimeSpan.Zero ? timeout
            : node.Describe().Links == 0 ? s_unnamedTimeout
            : TimeSpan.MaxValue;
        lock (_gate)
        {
            long now = Environment.TickCount64;
            if (now - _refusedMs > ShortageGapMs)
                _fullSinceMs = now;
            _refusedMs = now;
            return now - _fullSinceMs < limit.TotalMilliseconds;
        }
    }
}
