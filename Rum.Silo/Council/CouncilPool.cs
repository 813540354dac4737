using System.Collections.Concurrent;
using Rum.Core.Council;
using Rum.FastPath.Linux;

namespace Rum.Silo.Council;

/// <summary>
/// Asks a remote council many things at once. Each connection has a thread of its own, and is opened only when all
/// others are busy. Any thread.
/// </summary>
internal sealed class CouncilPool(Func<RemoteCouncil> connect) : IDisposable
{
    private const int ConnectionsMax = 8;
    private const int WaitingMax = 8192;

    private readonly BlockingCollection<Job> _jobs = new(WaitingMax);
    private readonly CancellationTokenSource _stop = new();
    private volatile Member[] _members = [];
    private int _connections;
    private int _unanswered;

    /// <inheritdoc cref="RemoteCouncil.Follow"/>
    public void Follow(IEnumerable<Member> members) => _members = [.. members];

    /// <inheritdoc cref="ICouncil.AskAsync"/>
    public async Task<CouncilAnswer> AskAsync(CouncilRequest request, CancellationToken cancellation)
    {
        ObjectDisposedException.ThrowIf(_stop.IsCancellationRequested, this);
        var job = new Job(request, new(TaskCreationOptions.RunContinuationsAsynchronously), cancellation);
        try
        {
            if (Interlocked.Increment(ref _unanswered) > Volatile.Read(ref _connections))
                Grow();
            return _jobs.TryAdd(job)
                ? await job.Answer.Task.WaitAsync(cancellation).ConfigureAwait(false)
                : throw new CouncilUnreachableException($"{WaitingMax} requests are already waiting for the council");
        }
        finally
        {
            Interlocked.Decrement(ref _unanswered);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _stop.Cancel();

    private void Grow()
    {
        if (Volatile.Read(ref _connections) >= ConnectionsMax)
            return;
        if (
            Interlocked.Increment(ref _connections) > ConnectionsMax
            || !ResourceLimits.TryStart(new Thread(Serve) { IsBackground = true, Name = "rum-grains" })
        )
            Interlocked.Decrement(ref _connections);
    }

    private void Serve()
    {
        RemoteCouncil? council = null;
        Member[]? followed = null;
        try
        {
            foreach (Job job in _jobs.GetConsumingEnumerable(_stop.Token))
            {
                try
                {
                    job.Cancellation.ThrowIfCancellationRequested();
                    council ??= connect();
                    if (followed != _members)
                        council.Follow(followed = _members);
                    job.Answer.SetResult(council.Ask(job.Request, job.Cancellation));
                }
                catch (OperationCanceledException)
                {
                    job.Answer.SetCanceled(job.Cancellation);
                }
                // Rethrown to the caller.
                catch (Exception e)
                {
                    job.Answer.SetException(e);
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The silo stops.
        }
        council?.Dispose();
    }

    private sealed record Job(
        CouncilRequest Request,
        TaskCompletionSource<CouncilAnswer> Answer,
        CancellationToken Cancellation
    );
}
