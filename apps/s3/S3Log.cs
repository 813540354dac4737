using System.Net;
using Microsoft.Extensions.Logging;

namespace Rum.S3;

internal static partial class S3Log
{
    [LoggerMessage(Level = LogLevel.Information, Message = "{Name} serves at {Address}")]
    public static partial void Serves(ILogger logger, string name, IPEndPoint address);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "stopping: finishing open requests; a second signal exits at once"
    )]
    public static partial void Stops(ILogger logger);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "failed to return {Bytes} freed bytes to the silos; will retry: {Cause}"
    )]
    public static partial void NotDiscarded(ILogger logger, long bytes, string cause);

    [LoggerMessage(Level = LogLevel.Warning, Message = "a request failed because the silos are unavailable: {Cause}")]
    public static partial void Unavailable(ILogger logger, string cause);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "lifecycle rules deleted {Count} expired objects, versions and uploads"
    )]
    public static partial void Expired(ILogger logger, int count);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "failed to apply lifecycle rules; will retry in an hour: {Cause}"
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
