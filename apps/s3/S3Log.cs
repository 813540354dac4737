using System.Net;
using Microsoft.Extensions.Logging;

namespace Rum.S3;

internal static partial class S3Log
{
    [LoggerMessage(Level = LogLevel.Information, Message = "{Name} serves at {Address}")]
    public static partial void Serves(ILogger logger, string name, IPEndPoint address);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "stopping: what is under way ends; a second signal ends it at once"
    )]
    public static partial void Stops(ILogger logger);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{Bytes} bytes that were freed couldn't be given back to the silos, and are tried again: {Cause}"
    )]
    public static partial void NotDiscarded(ILogger logger, long bytes, string cause);

    [LoggerMessage(Level = LogLevel.Warning, Message = "a request was refused, since the silos can't do it: {Cause}")]
    public static partial void Unavailable(ILogger logger, string cause);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "deleted {Count} objects, versions and uploads whose time was over, as their buckets' lifecycles say"
    )]
    public static partial void Expired(ILogger logger, int count);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "what is due by lifecycles couldn't be deleted, and is looked at again in an hour: {Cause}"
    )]
    public static partial void NotExpired(ILogger logger, string cause);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "the lifecycle configuration of bucket {Bucket} is not applied; replace it: {Cause}"
    )]
    public static partial void LifecycleSkipped(ILogger logger, string bucket, string cause);

    [LoggerMessage(Level = LogLevel.Error, Message = "a request failed")]
    public static partial void Failed(ILogger logger, Exception cause);
}
