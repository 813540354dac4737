using Microsoft.Extensions.Logging;
using Rum.Silo;
using Rum.Silo.Logging;

namespace Rum.Cluster.Tests.Logging;

public sealed class BackgroundTasksTests
{
    [Fact]
    public async Task A_failure_is_logged_while_other_tasks_run_and_a_cancellation_is_not()
    {
        var text = new StringWriter();
        using var lines = new LineLoggerProvider(text, LogLevel.Information, json: false, TimeProvider.System);
        var defect = new InvalidOperationException("a broken invariant");
        var running = new TaskCompletionSource();

        Task all = BackgroundTasks.WhenAll(
            lines.CreateLogger("Rum.Silo"),
            ("recovery", running.Task),
            ("snapshots", Task.FromException(defect)),
            ("notifications", Task.FromCanceled(new CancellationToken(canceled: true)))
        );

        Assert.False(all.IsCompleted);
        Assert.Contains("stopped this silo's task for snapshots", text.ToString());
        Assert.Contains(defect.Message, text.ToString());
        Assert.DoesNotContain("notifications", text.ToString());
        running.SetResult();
        Assert.Same(defect, await Assert.ThrowsAsync<InvalidOperationException>(() => all));
    }
}
