using Garnet.server;
using Microsoft.Extensions.Logging;

namespace Rum.KeyValue.Engine;

/// <summary>
/// Counts the keys of a database and their bytes. The engine cannot: it overwrites a key in the silos without learning
/// whether it was there. From the first question on, a <see cref="KeyTable"/> follows the log. Read-only records are
/// entered once, in the background; the others may change in place, so each question enters them again.
/// </summary>
internal sealed class KeyCensus(GarnetDatabase database, ILogger logger)
{
    // So many bytes of read-only records are read while a client waits that could do without the figures.
    private const long ShortMax = 16L << 20;

    // After a pass that took long, its figures serve for so many times as long.
    private const int RestFactor = 20,
        LongMs = 20;

    // Passes over what was written during the pass before: a key may have moved there.
    private const int Rounds = 3;

    private static readonly TimeSpan FollowEvery = TimeSpan.FromMilliseconds(100);

    private readonly EngineLogAccessor _log = database.Store.Log;
    private readonly LogTail _tail = new(database.Store.Log, Internals.EpochOf(database));
    private readonly KeyTable _table = new(DateTimeOffset.UtcNow.Ticks);
    private readonly Lock _gate = new();
    private RecordReader? _reader;
    private Task? _following;
    private KeyFigures _figures;

    // Invariant: the table has the last state of every record before this address.
    private long _next;

    // The end of the append-only log at the last pass.
    private long _appended = -1;
    private long _restUntilMs;
    private long _expiredAtReset;
    private int _isFollowed,
        _isFlushed;
    private volatile bool _stops,
        _hasCaughtUp;

    private KeyFigures Figures => _figures with { Expired = _figures.Expired - Volatile.Read(ref _expiredAtReset) };

    private bool IsFarBehind =>
        _log.SafeReadOnlyAddress - Math.Max(Volatile.Read(ref _next), _log.BeginAddress) > ShortMax;

    /// <summary>The figures as they are now. The first call may have to read all records from the silos.</summary>
    public KeyFigures Count()
    {
        Follow();
        lock (_gate)
        {
            long begun = Environment.TickCount64,
                // Before the pass, which may miss an expiry that is set while it runs.
                nowTicks = DateTimeOffset.UtcNow.Ticks,
                appended = database.AppendOnlyFile.Log.TailAddress[0];
            bool wasBehind = IsFarBehind;
            if (appended != _appended || Volatile.Read(ref _isFlushed) != 0)
                ReadAll();
            ObjectDisposedException.ThrowIf(_stops, typeof(RumKeyValueStore));
            (_appended, _figures) = (appended, _table.Sweep(nowTicks));
            long took = Environment.TickCount64 - begun;
            _restUntilMs = took < LongMs || wasBehind ? 0 : Environment.TickCount64 + (RestFactor * took);
            return Figures;
        }
    }

    /// <summary>Figures that may be a moment old on a busy server. Null: the first pass is under way.</summary>
    public KeyFigures? Recent()
    {
        Follow();
        if (!_hasCaughtUp && IsFarBehind)
            return null;
        lock (_gate)
            return Environment.TickCount64 < _restUntilMs && Volatile.Read(ref _isFlushed) == 0 ? Figures : Count();
    }

    /// <summary>Forgets the expiries that were found so far, without waiting for a pass.</summary>
    public void ResetExpired() => Volatile.Write(ref _expiredAtReset, _figures.Expired);

    /// <summary>Called when all keys were deleted.</summary>
    public void Flushed() => Volatile.Write(ref _isFlushed, 1);

    /// <summary>Ends the pass that is under way, and lets no other begin.</summary>
    public async Task StopAsync()
    {
        _stops = true;
        await (_following ?? Task.CompletedTask).ConfigureAwait(false);
        _gate.EnterScope().Dispose();
    }

    private void Follow()
    {
        if (Interlocked.Exchange(ref _isFollowed, 1) != 0)
            return;
        if (IsFarBehind)
            EngineLog.Counting(logger, database.Id, (_log.TailAddress - _log.BeginAddress) >> 20);
        _following = Task.Run(FollowAsync);
    }

    private async Task FollowAsync()
    {
        while (!_stops)
        {
            try
            {
                lock (_gate)
                {
                    if (!_stops && _log.SafeReadOnlyAddress > _next)
                        Read(Math.Min(_log.SafeReadOnlyAddress, _tail.Settle()), _next);
                }
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                EngineLog.HousekeepingFailed(logger, database.Id, e);
            }
            await Task.Delay(FollowEvery).ConfigureAwait(false);
        }
    }

    private void ReadAll()
    {
        long end = _next;
        for (int round = 0; !_stops && (round == 0 || (round < Rounds && end < _log.TailAddress)); round++)
            end = Read(_tail.Settle(), end);
    }

    // Reads whole records up to an address, and returns where it ended.
    private long Read(long until, long address)
    {
        _reader ??= new RecordReader(database, _table);
        while (!_stops)
        {
            // Deletions that were not seen are gone with the beginning of the log.
            if (Interlocked.Exchange(ref _isFlushed, 0) != 0 || _next < _log.BeginAddress)
            {
                _table.Clear();
                (address, _next) = (_log.BeginAddress, _log.BeginAddress);
                (_appended, _restUntilMs, _hasCaughtUp) = (-1, 0, false);
            }
            if (address >= until)
                break;
            long final = _log.SafeReadOnlyAddress,
                end = _reader.ReadPage(address, address < final ? Math.Min(until, final) : until);
            if (address == _next && end <= final)
                Volatile.Write(ref _next, end);
            address = end;
        }
        _hasCaughtUp = !_stops;
        return address;
    }
}
