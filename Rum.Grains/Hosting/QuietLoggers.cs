using Microsoft.Extensions.Logging;
using Rum.Silo.Logging;

namespace Rum.Grains.Hosting;

/// <summary>
/// A silo's loggers for what Orleans and its libraries have to say: errors only, because each join and each silo that
/// leaves is pages of warnings to them, and none of those who only pass on why a host doesn't start, which
/// <see cref="OrleansRunner"/> says. Repeats are counted. At the level debug everything is let through.
/// </summary>
internal sealed class QuietLoggers(ILoggerFactory inner, RepeatLimiter repeats) : ILoggerFactory
{
    private static readonly string[] Repeating =
    [
        "Orleans.Runtime.Silo",
        "Orleans.Runtime.SiloLifecycleSubject",
        "Microsoft.Extensions.Hosting.Internal.Host",
    ];

    /// <inheritdoc/>
    public ILogger CreateLogger(string categoryName)
    {
        ILogger logger = inner.CreateLogger(categoryName);
        // Orleans logs under the name of a grain service.
        return
            categoryName.StartsWith("Rum.", StringComparison.Ordinal)
            && categoryName != typeof(Sessions.SessionCensus).FullName
            ? logger
            : new Quiet(
                logger,
                categoryName,
                repeats,
                Repeating.Contains(categoryName) ? LogLevel.None : LogLevel.Error
            );
    }

    /// <inheritdoc/>
    public void AddProvider(ILoggerProvider provider)
    {
        // Orleans' dashboard adds one that shows the log; the silo's own lines are elsewhere.
        provider.Dispose();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        // The silo's loggers outlive an Orleans host.
    }

    private sealed class Quiet(ILogger inner, string category, RepeatLimiter repeats, LogLevel from) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) =>
            (logLevel >= from || inner.IsEnabled(LogLevel.Debug)) && inner.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            if (inner.IsEnabled(LogLevel.Debug))
                inner.Log(logLevel, eventId, state, exception, formatter);
            else if (IsEnabled(logLevel))
                repeats.Log(inner, category, logLevel, eventId, state, exception, formatter);
        }
    }
}
