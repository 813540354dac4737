using Microsoft.Extensions.Logging;

namespace Rum.Silo;

/// <summary>Waits for a silo's background tasks, and logs at once when an internal error ends one of them.</summary>
internal static partial class BackgroundTasks
{
    /// <summary>
    /// Completes when every task has ended. After a failure the other tasks continue, and so does the silo, because
    /// its pages may have no other copy.
    /// </summary>
    public static Task WhenAll(ILogger log, params (string Work, Task Task)[] tasks) =>
        Task.WhenAll(tasks.Select(it => ReportFailureAsync(log, it.Work, it.Task)));

    private static async Task ReportFailureAsync(ILogger log, string work, Task task)
    {
        try
        {
            await task;
        }
        catch (Exception defect) when (defect is not OperationCanceledException)
        {
            LogFailed(log, work, defect);
            throw;
        }
    }

    [LoggerMessage(
        30,
        LogLevel.Critical,
        "an internal error has stopped this silo's task for {Work}; drain the silo, restart it, and report this error"
    )]
    private static partial void LogFailed(ILogger log, string work, Exception defect);
}
