using Microsoft.Extensions.Logging;

namespace Rum.KeyValue.Sessions;

internal static partial class SessionLog
{
    [LoggerMessage(Level = LogLevel.Error, Message = "the command {Command} failed")]
    public static partial void CommandFailed(ILogger logger, string command, Exception failure);

    [LoggerMessage(Level = LogLevel.Warning, Message = "failed to notify subscribers of an expired key")]
    public static partial void EventFailed(ILogger logger, Exception failure);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "closed a connection that sent an HTTP request to the Redis port; a web page may be attacking this "
            + "server. The HTTP endpoints are at the address of --http"
    )]
    public static partial void HttpRequest(ILogger logger);
}
