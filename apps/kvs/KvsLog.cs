using System.Net;
using Microsoft.Extensions.Logging;

namespace Rum.Kvs;

internal static partial class KvsLog
{
    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "{Name} serves at {Address} with {Memory} of memory, " + "after {Seconds:0.0} s of loading"
    )]
    public static partial void Serves(ILogger logger, string name, IPEndPoint address, string memory, double seconds);

    [LoggerMessage(Level = LogLevel.Information, Message = "loading the store: {MiB} MiB so far")]
    public static partial void Recovers(ILogger logger, long mib);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "stopping: flushing to the silos; a second signal exits at once"
    )]
    public static partial void Stops(ILogger logger);

    [LoggerMessage(Level = LogLevel.Information, Message = "warmed up for a quick takeover")]
    public static partial void Warm(ILogger logger);

    [LoggerMessage(Level = LogLevel.Information, Message = "still warming up; a takeover is slower until that ends")]
    public static partial void StillWarmingUp(ILogger logger);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "the takeover will be slower, as the warm-up failed: {Cause}"
    )]
    public static partial void NotWarm(ILogger logger, string cause);
}
