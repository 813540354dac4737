using Microsoft.Extensions.Logging;

namespace Rum.KeyValue.Scripts;

internal static partial class ScriptLog
{
    [LoggerMessage(Message = "script {Sha}: {Text}")]
    public static partial void Line(ILogger logger, LogLevel level, string sha, string text);
}
