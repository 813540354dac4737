using System.Text;
using Microsoft.Extensions.Logging;
using Rum.KeyValue.Engine;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Events;

/// <summary>
/// Finds out when keys expire. The engine only passes over those whose time is over, and tells nobody; so the times of
/// keys that were written since events are on are kept here, and looked at when they are due.
/// </summary>
internal sealed class Expiries : IAsyncDisposable
{
    private const int StaleMax = 1000;
    private const long Gone = -2;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly Func<GarnetEngine> _engine;
    private readonly Action<int, byte[]> _expired;
    private readonly ILogger _logger;
    private readonly Dictionary<(int Database, string Key), long> _times = [];
    private readonly PriorityQueue<(int Database, string Key), long> _due = new();
    private readonly Timer _timer;

    public Expiries(Func<GarnetEngine> engine, Action<int, byte[]> expired, ILogger logger)
    {
        (_engine, _expired, _logger) = (engine, expired, logger);
        _timer = new Timer(
            static expiries => ((Expiries)expiries!).PublishDue(),
            this,
            Pause,
            Timeout.InfiniteTimeSpan
        );
    }

    private static long NowMs => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    /// <summary>Learns a key's time after a command, which may have given it <paramref name="givenMs"/>.</summary>
    public void Look(int database, byte[] key, long? givenMs = null)
    {
        long time = _engine().ExpiresAt(database, key);
        (int, string) name = (database, Encoding.Latin1.GetString(key));
        lock (_times)
        {
            long? known = _times.TryGetValue(name, out long noted) ? noted : null;
            // It has expired since the command.
            if (time == Gone && (givenMs ?? known) is { } passed && passed <= NowMs)
                time = Math.Max(1, passed);
            if (time != known)
                Note(name, time);
        }
    }

    /// <summary>Tells of a key that has expired, unless that was done.</summary>
    public void PublishIfDue(int database, byte[] key)
    {
        (int, string) name = (database, Encoding.Latin1.GetString(key));
        long due;
        lock (_times)
        {
            if (!_times.TryGetValue(name, out due) || due > NowMs)
                return;
        }
        // It may have got another time just now, or none.
        long time = _engine().ExpiresAt(database, key);
        lock (_times)
        {
            if (_times.GetValueOrDefault(name) != due)
                return;
            Note(name, time);
        }
        if (time == Gone)
            _expired(database, key);
    }

    /// <summary>Forgets a database's keys.</summary>
    public void Forget(int database)
    {
        lock (_times)
        {
            foreach ((int, string) name in _times.Keys.Where(name => name.Database == database).ToArray())
                _times.Remove(name);
        }
    }

    /// <summary>Ends when nobody is being told any more: until then the engine is needed.</summary>
    public ValueTask DisposeAsync() => _timer.DisposeAsync();

    private void Note((int Database, string Key) name, long time)
    {
        if (time <= 0)
        {
            _times.Remove(name);
            return;
        }
        _times[name] = time;
        _due.Enqueue(name, time);
        // Each new time of a key leaves the one before behind: a session that lives for a day and is touched each
        // second would have thousands.
        if (_due.Count <= (2 * _times.Count) + StaleMax)
            return;
        _due.Clear();
        _due.EnqueueRange(_times.Select(static one => (one.Key, one.Value)));
    }

    private void PublishDue()
    {
        try
        {
            while (TryTake(out (int Database, string Key) name))
                PublishIfDue(name.Database, Encoding.Latin1.GetBytes(name.Key));
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // On a timer's thread it would end the server, for an event.
            SessionLog.EventFailed(_logger, e);
        }
        try
        {
            _timer.Change(Pause, Timeout.InfiniteTimeSpan);
        }
        catch (ObjectDisposedException)
        {
            // Nobody wants to know any more.
        }
    }

    private bool TryTake(out (int Database, string Key) name)
    {
        lock (_times)
            return _due.TryPeek(out name, out long time) && time <= NowMs && _due.TryDequeue(out name, out _);
    }
}
