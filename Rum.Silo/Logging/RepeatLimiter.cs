using Microsoft.Extensions.Logging;

namespace Rum.Silo.Logging;

/// <summary>
/// Logs the first message of a kind, and of its repeats only the last, with their count, at growing intervals. A kind
/// is one logging statement with one type of exception. It is forgotten after an interval without repeats. Any thread.
/// </summary>
internal sealed class RepeatLimiter(TimeProvider time)
{
    private const int KindsMax = 256;
    private static readonly TimeSpan IntervalMin = TimeSpan.FromSeconds(10),
        IntervalMax = TimeSpan.FromMinutes(10);

    private readonly Dictionary<Kind, Repeats> _kinds = [];

    public void Log<TState>(
        ILogger logger,
        string category,
        LogLevel level,
        EventId id,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        string? template = TemplateOf(state) ?? (id.Id == 0 ? formatter(state, exception) : null);
        var kind = new Kind(category, level, id, template, exception?.GetType());
        lock (_kinds)
        {
            if (_kinds.TryGetValue(kind, out Repeats? repeats))
            {
                repeats.Count++;
                repeats.Last = formatter(state, exception) + (exception is null ? "" : $": {exception.Message}");
                return;
            }
            if (_kinds.Count < KindsMax)
                _kinds[kind] = new(logger, time.CreateTimer(EndInterval, kind, IntervalMin, Timeout.InfiniteTimeSpan));
        }
        logger.Log(level, id, state, exception, formatter);
    }

    /// <summary>Logs the counts that are pending, and forgets all kinds.</summary>
    public void Flush()
    {
        lock (_kinds)
        {
            foreach ((Kind kind, Repeats repeats) in _kinds)
            {
                Report(kind, repeats);
                repeats.Timer.Dispose();
            }
            _kinds.Clear();
        }
    }

    private static string? TemplateOf<TState>(TState state) =>
        (state as IEnumerable<KeyValuePair<string, object?>>)
            ?.FirstOrDefault(static part => part.Key == "{OriginalFormat}")
            .Value as string;

    private static void Report(Kind kind, Repeats repeats)
    {
        if (repeats.Count == 0)
            return;
        string text = $"repeated {repeats.Count} time{(repeats.Count == 1 ? "" : "s")}, last: {repeats.Last}";
        repeats.Logger.Log(kind.Level, kind.Id, text, null, static (text, _) => text);
        repeats.Count = 0;
    }

    private void EndInterval(object? state)
    {
        var kind = (Kind)state!;
        lock (_kinds)
        {
            if (!_kinds.TryGetValue(kind, out Repeats? repeats))
                return;
            if (repeats.Count == 0)
            {
                repeats.Timer.Dispose();
                _kinds.Remove(kind);
                return;
            }
            Report(kind, repeats);
            repeats.Interval = repeats.Interval * 4 < IntervalMax ? repeats.Interval * 4 : IntervalMax;
            repeats.Timer.Change(repeats.Interval, Timeout.InfiniteTimeSpan);
        }
    }

    private sealed record Kind(string Category, LogLevel Level, EventId Id, string? Template, Type? Exception);

    private sealed class Repeats(ILogger logger, ITimer timer)
    {
        public ILogger Logger => logger;

        public ITimer Timer => timer;

        public TimeSpan Interval { get; set; } = IntervalMin;

        public long Count { get; set; }

        public string Last { get; set; } = "";
    }
}
