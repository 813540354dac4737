using System.Collections.Concurrent;
using System.Diagnostics;
using Rum.KeyValue.Commands;

namespace Rum.KeyValue.Sessions;

/// <summary>How often clients have sent each command, and how long it took. Any thread.</summary>
internal sealed class CommandFigures
{
    private const int RateMs = 1000;

    private readonly ConcurrentDictionary<CommandEntry, Sums> _all = new(ReferenceEqualityComparer.Instance);
    private readonly Lock _sampling = new();
    private (long Ms, long Calls) _sample = (Environment.TickCount64, 0);
    private long _rate;

    /// <summary>The calls of all commands.</summary>
    public long Calls => _all.Values.Sum(static sums => Volatile.Read(ref sums.Calls));

    /// <summary>Each command that was called.</summary>
    public IEnumerable<(string Name, long Calls, TimeSpan Time)> Each =>
        from one in _all
        orderby one.Key.Name
        select (one.Key.Name, one.Value.Calls, Stopwatch.GetElapsedTime(0, one.Value.Ticks));

    /// <summary>Calls a second, between the last two questions that were a second or more apart.</summary>
    public long Rate()
    {
        lock (_sampling)
        {
            (long Ms, long Calls) now = (Environment.TickCount64, Calls);
            if (now.Ms - _sample.Ms >= RateMs)
                (_rate, _sample) = (Math.Max(0, now.Calls - _sample.Calls) * 1000 / (now.Ms - _sample.Ms), now);
            return _rate;
        }
    }

    public void Reset() => _all.Clear();

    private void Add(CommandEntry entry, long calls, long ticks)
    {
        Sums sums = _all.GetOrAdd(entry, static _ => new Sums());
        Interlocked.Add(ref sums.Calls, calls);
        Interlocked.Add(ref sums.Ticks, ticks);
    }

    /// <summary>
    /// The commands of one connection that are carried out together, and share their time equally. One thread at a
    /// time.
    /// </summary>
    internal sealed class Batch(CommandFigures figures)
    {
        // Each command at most once.
        private (CommandEntry Entry, int Calls)[] _counts = new (CommandEntry, int)[4];
        private int _length,
            _calls;
        private long _begun;

        public void Count(CommandEntry entry)
        {
            if (_calls++ == 0)
                _begun = Stopwatch.GetTimestamp();
            int at = 0;
            while (at < _length && !ReferenceEquals(_counts[at].Entry, entry))
                at++;
            if (at == _counts.Length)
                Array.Resize(ref _counts, 2 * at);
            if (at == _length)
                _counts[_length++] = (entry, 0);
            _counts[at].Calls++;
        }

        /// <summary>Adds them to the figures. As in Redis, waiting for other clients takes no time.</summary>
        public void End()
        {
            long each = _calls == 0 ? 0 : (Stopwatch.GetTimestamp() - _begun) / _calls;
            for (int at = 0; at < _length; at++)
                each = _counts[at].Entry.Waits ? 0 : each;
            for (int at = 0; at < _length; at++)
                figures.Add(_counts[at].Entry, _counts[at].Calls, each * _counts[at].Calls);
            (_length, _calls) = (0, 0);
        }
    }

    private sealed class Sums
    {
        public long Calls,
            Ticks;
    }
}
