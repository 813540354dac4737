using Microsoft.Extensions.Logging;

namespace Rum.KeyValue.Network;

internal static partial class NetworkLog
{
    [LoggerMessage(Level = LogLevel.Error, Message = "closed the connection of {Client} after an error")]
    public static partial void ConnectionFailed(ILogger logger, string client, Exception failure);

    [LoggerMessage(Level = LogLevel.Warning, Message = "closed the connection of {Client}, which did not read {What}")]
    public static partial void Unread(ILogger logger, string client, string what);

    [LoggerMessage(Level = LogLevel.Warning, Message = "failed to accept a connection: {Reason}")]
    public static partial void NotAccepted(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "the TLS handshake with {Client} failed: {Reason}")]
    public static partial void NoTls(ILogger logger, string client, string reason);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "refused a client that is not known to be this server's user or root; others need --password or --acl"
    )]
    public static partial void OtherUser(ILogger logger);
}
