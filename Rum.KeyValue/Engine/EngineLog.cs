using Microsoft.Extensions.Logging;

namespace Rum.KeyValue.Engine;

internal static partial class EngineLog
{
    [LoggerMessage(Level = LogLevel.Warning, Message = "maintenance of database {Database} failed; will retry")]
    public static partial void HousekeepingFailed(ILogger logger, int database, Exception failure);

    [LoggerMessage(Level = LogLevel.Warning, Message = "eviction from local memory failed; will retry")]
    public static partial void TrimFailed(ILogger logger, Exception failure);
}
