using Microsoft.Extensions.Logging;

namespace Rum.KeyValue.Engine;

/// <summary>Passes the engine's messages on, those that are for its developers at the level for debugging.</summary>
internal sealed class EngineLoggers(ILoggerFactory loggers) : ILoggerFactory
{
    /// <inheritdoc/>
    public ILogger CreateLogger(string categoryName)
    {
        ILogger logger = loggers.CreateLogger(categoryName);
        return categoryName.StartsWith("Rum.", StringComparison.Ordinal) ? logger : new Quiet(logger);
    }

    /// <inheritdoc/>
    public void AddProvider(ILoggerProvider provider) => loggers.AddProvider(provider);

    /// <inheritdoc/>
    public void Dispose()
    {
        // They are the host's.
    }

    private sealed class Quiet(ILogger logger) : ILogger
    {
        // What a cluster's server warns of at each checkpoint.
        private const string Routine = "Deleting outdated checkpoint";

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => logger.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) =>
            logger.IsEnabled(logLevel == LogLevel.Information ? LogLevel.Debug : logLevel);

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            bool isRoutine =
                logLevel == LogLevel.Information
                || (logLevel == LogLevel.Warning && formatter(state, null).Contains(Routine, StringComparison.Ordinal));
            logger.Log(isRoutine ? LogLevel.Debug : logLevel, eventId, state, exception, formatter);
        }
    }
}
