using System.Collections.Concurrent;
using Rum.Core.Council;
using Rum.FastPath.Linux;

namespace Rum.Silo.Council;

/// <summary>
/// Asks a remote council many things at once. Each connection has a thread of its own, and is opened only when all
/// others are busy. Those that a burst has opened are closed again, all but one. Any thread.
/// </summary>
internal sealed class CouncilPool(Func<RemoteCouncil> connect, TimeProvider time) : IDisposable
{
    private const int ConnectionsMax = 8;
    private const int WaitingMax = 8192;

    /// <summary>A connection closes when the others would have sufficed for this long.</summary>
    public static readonly TimeSpan SpareMax = TimeSpan.FromSeconds(10);

    private readonly BlockingCollection<Job> _jobs = new(WaitingMax);
    private readonly CancellationTokenSource _stop = new();
    private volatile Member[] _members = [];
    private int _connections;
    private int _unanswered;

    // The threads take turns, so a thread's own idle time does not show that there are too many.
    private long _allBusyAt;

    public int Connections => Volatile.Read(ref _connections);

    /// <inheritdoc cref="RemoteCouncil.Follow"/>
    public void Follow(IEnumerable<Member> members) => _members = [.. members];

    /// <inheritdoc cref="ICouncil.AskAsync"/>
    public async Task<CouncilAnswer> AskAsync(CouncilRequest request, CancellationToken cancellation)
    {
        ObjectDisposedException.ThrowIf(_stop.IsCancellationRequested, this);
        var job = new Job(request, new(TaskCreationOptions.RunContinuationsAsynchronously), cancellation);
        try
        {
            int lacking = Interlocked.Increment(ref _unanswered) - Connections;
            if (lacking >= 0)
                Volatile.Write(ref _allBusyAt, time.GetTimestamp());
            if (lacking > 0)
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
        if (Connections >= ConnectionsMax)
            return;
        if (
            Interlocked.Increment(ref _connections) > ConnectionsMax
            || !ResourceLimits.TryStart(new Thread(Serve) { IsBackground = true, Name = "rum-grains" })
        )
            Interlocked.Decrement(ref _connections);
    }

    private bool TryShrink() =>
        Connections is > 1 and var open
        && open > Volatile.Read(ref _unanswered)
        && time.GetElapsedTime(Volatile.Read(ref _allBusyAt)) >= SpareMax
        && Interlocked.CompareExchange(ref _connections, open - 1, open) == open;

    private void Serve()
    {
        RemoteCouncil? council = null;
        Member[]? followed = null;
        try
        {
            while (!TryShrink())
            {
                if (!_jobs.TryTake(out Job? job, (int)SpareMax.TotalMilliseconds, _stop.Token))
                    continue;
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
