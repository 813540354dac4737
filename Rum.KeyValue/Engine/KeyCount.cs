using Garnet.server;

namespace Rum.KeyValue.Engine;

/// <summary>
/// How many keys a database has, without reading what is in the silos for the answer. A short log is counted. A long
/// one is counted in the background, at most a twentieth of the time; meanwhile the hash index tells how many have come
/// since.
/// </summary>
internal sealed class KeyCount(GarnetDatabase database, KeyScan scan)
{
    private const long ShortMax = 16L << 20;
    private const int RestFactor = 20;

    private readonly Lock _gate = new();
    private KeyFigures _counted;
    private long _entriesThen,
        _nextMs;
    private Task _counting = Task.CompletedTask;
    private volatile bool _stops;
    private int _flushes;

    /// <summary>What it counts by.</summary>
    public KeyScan Scan => scan;

    /// <summary>The number: exact for a short log, else as of some seconds ago for keys that were deleted.</summary>
    public KeyFigures Read()
    {
        var log = database.Store.Log;
        if (log.TailAddress - log.BeginAddress <= ShortMax)
            return Count();
        CountLater();
        long entries = database.Store.EntryCount;
        lock (_gate)
            return _counted with { Keys = Math.Max(0, _counted.Keys + entries - _entriesThen) };
    }

    /// <summary>Called when all keys were deleted: what was counted doesn't hold any more.</summary>
    public void Flushed()
    {
        lock (_gate)
        {
            (_counted, _entriesThen, _nextMs) = (default, database.Store.EntryCount, 0);
            _flushes++;
        }
    }

    /// <summary>Ends the count that is under way.</summary>
    public async Task StopAsync()
    {
        _stops = true;
        await _counting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private KeyFigures Count()
    {
        long keys = 0,
            expiring = 0,
            now = DateTimeOffset.UtcNow.Ticks;
        double leftMs = 0;
        scan.Until(
            () => _stops,
            (_, _, expiresTicks) =>
            {
                if (expiresTicks > 0)
                    (expiring, leftMs) = (
                        expiring + 1,
                        leftMs + TimeSpan.FromTicks(expiresTicks - now).TotalMilliseconds
                    );
                return ++keys > 0;
            }
        );
        return new(keys, expiring, (long)(leftMs / Math.Max(1, expiring)));
    }

    private void CountLater()
    {
        lock (_gate)
        {
            int flushes = _flushes;
            if (_counting.IsCompleted && Environment.TickCount64 >= _nextMs)
                _counting = Task.Run(() => CountSince(flushes));
        }
    }

    private void CountSince(int flushes)
    {
        long begun = Environment.TickCount64,
            entries = database.Store.EntryCount;
        KeyFigures keys = Count();
        lock (_gate)
        {
            if (flushes != _flushes)
                return;
            (_counted, _entriesThen) = (keys, entries);
            _nextMs = Environment.TickCount64 + RestFactor * (Environment.TickCount64 - begun);
        }
    }
}
