using Microsoft.Extensions.Logging;

namespace Rum.KeyValue.Engine;

internal static partial class EngineLog
{
    [LoggerMessage(Level = LogLevel.Warning, Message = "maintenance of database {Database} failed; will retry")]
    public static partial void HousekeepingFailed(ILogger logger, int database, Exception failure);

    [LoggerMessage(Level = LogLevel.Warning, Message = "eviction from local memory failed; will retry")]
    public static partial void TrimFailed(ILogger logger, Exception failure);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "counting the keys of database {Database} from {Mib} MiB of records; DBSIZE waits until then"
    )]
    public static partial void Counting(ILogger logger, int database, long mib);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "the collection \"{Key}\" in database {Database} takes {Kib} KiB. Once evicted it is read and "
            + "written whole for any command, so split collections above 1 MiB over several keys"
    )]
    public static partial void LargeCollection(ILogger logger, string key, int database, long kib);
}
