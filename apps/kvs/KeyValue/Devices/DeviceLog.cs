using Microsoft.Extensions.Logging;

namespace Rum.KeyValue.Devices;

internal static partial class DeviceLog
{
    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "the session ended, or another server has taken over the store: {Cause}"
    )]
    public static partial void Lost(ILogger logger, string cause);

    [LoggerMessage(Level = LogLevel.Error, Message = "{Doing} {Length} bytes at {Offset} of {File} failed: {Cause}")]
    public static partial void Failed(ILogger logger, string doing, int length, long offset, string file, string cause);

    [LoggerMessage(Level = LogLevel.Warning, Message = "failed to return freed capacity to the silos: {Cause}")]
    public static partial void NotDiscarded(ILogger logger, string cause);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "the silos are full: writes are refused until capacity is free. {Cause}"
    )]
    public static partial void Full(ILogger logger, string cause);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "the silos can take only {Free} more: writes are refused until more is free; "
            + "delete keys, free other memory, or add a silo"
    )]
    public static partial void Low(ILogger logger, string free);

    [LoggerMessage(Level = LogLevel.Information, Message = "the silos have free capacity again")]
    public static partial void HasRoom(ILogger logger);
}
