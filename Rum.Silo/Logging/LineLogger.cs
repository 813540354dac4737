using Microsoft.Extensions.Logging;
using Rum.Core;
using Rum.FastPath.Linux;

namespace Rum.Silo.Logging;

/// <summary>
/// Writes each message as one short line, or one JSON object, to a writer (stderr). Thread-safe; a line is never torn.
/// </summary>
internal sealed class LineLoggerProvider(TextWriter to, LogLevel minimum, bool json, TimeProvider clock)
    : ILoggerProvider
{
    private readonly Lock _gate = new();

    private readonly LogQueue? _queue;

    /// <summary>One that writes to standard error through a bounded queue, so that logging never blocks.</summary>
    internal LineLoggerProvider(LogLevel minimum, bool json)
        : this(TextWriter.Null, minimum, json, TimeProvider.System)
    {
        _queue = new LogQueue(
            static line => StandardStreams.TryWrite(StandardStreams.Error, line + "\n", Timeout.Infinite),
            dropped =>
                Format(
                    LogLevel.Warning,
                    "Rum.Log",
                    new EventId(0, "LinesDropped"),
                    $"dropped {dropped} log lines because standard error did not accept them",
                    null
                )
        );
        // The last lines explain an exit.
        AppDomain.CurrentDomain.ProcessExit += (_, _) => _queue.Dispose();
        AppDomain.CurrentDomain.UnhandledException += (_, _) => _queue.Dispose();
    }

    /// <summary>Whether warnings and errors are red: for a terminal.</summary>
    public bool Colours { get; init; }

    /// <inheritdoc/>
    public ILogger CreateLogger(string categoryName) => new LineLogger(this, categoryName);

    /// <inheritdoc/>
    public void Dispose() => _queue?.Dispose();

    private string Format(LogLevel level, string category, EventId id, string message, Exception? exception)
    {
        var said = new LogLine(clock.GetUtcNow(), Name(level), category, id.Name, message, exception);
        return json ? said.ToJson()
            : Colours && level >= LogLevel.Warning ? $"\e[31m{said.ToText()}\e[0m"
            : said.ToText();
    }

    private void Write(LogLevel level, string category, EventId id, string message, Exception? exception)
    {
        string line = Format(level, category, id, message, exception);
        if (_queue is not null)
        {
            _queue.Add(line);
            return;
        }
        lock (_gate)
        {
            try
            {
                to.WriteLine(line);
                to.Flush();
            }
            catch (IOException)
            {
                // It may be a file on a full disk. A line is lost; whoever said it must go on.
            }
        }
    }

    private static string Name(LogLevel level) =>
        level switch
        {
            LogLevel.Critical or LogLevel.Error => "error",
            LogLevel.Warning => "warn",
            LogLevel.Information => "info",
            _ => "debug",
        };

    private sealed class LineLogger(LineLoggerProvider owner, string category) : ILogger
    {
        // The web server's own messages are of interest only when something is wrong with it.
        private readonly LogLevel _minimum = category.StartsWith("Microsoft.", StringComparison.Ordinal)
            ? Max(owner.Minimum, LogLevel.Warning)
            : owner.Minimum;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= _minimum && logLevel != LogLevel.None;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            if (IsEnabled(logLevel))
                owner.Write(logLevel, category, eventId, formatter(state, exception), exception);
        }

        private static LogLevel Max(LogLevel a, LogLevel b) => a > b ? a : b;
    }

    private LogLevel Minimum { get; } = minimum;
}
