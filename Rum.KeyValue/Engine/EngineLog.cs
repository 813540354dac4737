using Microsoft.Extensions.Logging;

namespace Rum.KeyValue.Engine;

internal static partial class EngineLog
{
    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "housekeeping of database {Database} failed, and is tried again"
    )]
    public static partial void HousekeepingFailed(ILogger logger, int database, Exception failure);

    [LoggerMessage(Level = LogLevel.Warning, Message = "evicting from memory failed, and is tried again")]
    public static partial void TrimFailed(ILogger logger, Exception failure);
}
