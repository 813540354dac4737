namespace Rum.Session;

/// <summary>Runs a disposal once. The first caller gets its failure, and later ones only wait for its end.</summary>
internal sealed class Disposal
{
    private Task? _ended;

    internal bool HasBegun => Volatile.Read(ref _ended) is not null;

    internal async ValueTask RunAsync(Func<Task> dispose)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        if (Interlocked.CompareExchange(ref _ended, ended.Task, null) is { } earlier)
        {
            await earlier.ConfigureAwait(false);
            return;
        }
        try
        {
            await dispose().ConfigureAwait(false);
        }
        finally
        {
            ended.SetResult();
        }
    }
}
