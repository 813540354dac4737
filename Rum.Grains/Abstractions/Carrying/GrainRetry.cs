using Rum.Core;

namespace Rum.Grains.Carrying;

/// <summary>Repeats calls that Orleans rejects because a silo has just died or moved. Any thread.</summary>
internal sealed class GrainRetry(TimeSpan timeout)
{
    /// <summary>
    /// Makes a call until it is answered by something else than Unavailable, backing off from 25 ms to 1 s.
    /// </summary>
    public async Task<T> CallAsync<T>(Func<Task<T>> call, Func<T, GrainReply> replyOf, CancellationToken cancellation)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        patience.CancelAfter(timeout);
        string trouble = "";
        for (int pauseMs = 25; ; pauseMs = Math.Min(pauseMs * 2, 1000))
        {
            try
            {
                T reply = await call().WaitAsync(patience.Token).ConfigureAwait(false);
                if (replyOf(reply).Error != (ushort)RumError.Unavailable)
                    return reply;
                trouble = replyOf(reply).Message;
            }
            catch (Exception e)
                when (e is OrleansException or TimeoutException or ObjectDisposedException or InvalidOperationException)
            {
                trouble = e.Message;
            }
            catch (OperationCanceledException) when (patience.IsCancellationRequested)
            {
                throw Unreachable(trouble, cancellation);
            }
            catch (OperationCanceledException e)
            {
                // A silo's: the message expired while its grain was placed.
                trouble = e.Message;
            }
            try
            {
                // Not all at the same moment.
                await Task.Delay(pauseMs + Random.Shared.Next(pauseMs), patience.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException)
            {
                throw Unreachable(trouble, cancellation);
            }
        }
    }

    private GrainsUnreachableException Unreachable(string trouble, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        return new GrainsUnreachableException(
            $"no grain answered within {timeout.TotalSeconds:0.#} s{(trouble.Length == 0 ? "" : ": " + trouble)}"
        );
    }
}
