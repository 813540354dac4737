namespace Rum.Grains.Maps;

/// <summary>
/// Bounds the large buffers that are released but not yet collected. Left alone, the runtime lets them grow to several
/// times the live ones. It collects in the background, because the page server's threads must not stop. Any thread.
/// </summary>
internal sealed class GarbageThrottle
{
    private const int LargeObjectBytes = 85_000;
    private const long AllowedBytesMin = 48 << 20;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(2);

    private readonly Lock _lock = new();
    private long _collection,
        _bytes;

    /// <summary>Counts a call's buffers, and waits for a collection if one is due. Await it before releasing.</summary>
    public async Task CountAsync(int bytes)
    {
        while (bytes >= LargeObjectBytes && !TryCount(bytes))
        {
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
            await Task.Delay(CheckInterval).ConfigureAwait(false);
        }
    }

    private bool TryCount(int bytes)
    {
        GCMemoryInfo background = GC.GetGCMemoryInfo(GCKind.Background),
            blocking = GC.GetGCMemoryInfo(GCKind.FullBlocking),
            last = background.Index > blocking.Index ? background : blocking;
        // A collection's cost grows with the heap, which is large in an application that embeds a silo.
        long allowed = Math.Max(AllowedBytesMin, last.GenerationInfo[GC.MaxGeneration].SizeAfterBytes / 4);
        lock (_lock)
        {
            if (last.Index > _collection)
                (_collection, _bytes) = (last.Index, 0);
            if (_bytes >= allowed)
                return false;
            _bytes += bytes;
            return true;
        }
    }
}
