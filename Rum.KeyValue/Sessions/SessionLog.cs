using Microsoft.Extensions.Logging;

namespace Rum.KeyValue.Sessions;

internal static partial class SessionLog
{
    [LoggerMessage(Level = LogLevel.Error, Message = "the command {Command} failed")]
    public static partial void CommandFailed(ILogger logger, string command, Exception failure);

    [LoggerMessage(Level = LogLevel.Warning, Message = "failed to notify subscribers of an expired key")]
    public static partial void EventFailed(ILogger logger, Exception failure);
}
