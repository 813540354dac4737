using Rum.Core.Council;

namespace Rum.Grains.Sessions;

/// <summary>
/// Asks the leader about many sessions in few requests, one at a time. An item that comes alone is sent at once.
/// Any thread.
/// </summary>
/// <param name="ask">Sends a batch, and returns null if there is no answer.</param>
internal sealed class LeaderBatches<T>(Func<T[], Task<StandingsAnswer?>> ask)
{
    private const int WaitingMax = 65_536;

    // Each request costs the leader a round trip to the voters. A program turns to another silo after about 140 ms.
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(40);

    private readonly Lock _lock = new();
    private readonly Queue<(T Item, TaskCompletionSource<Reply?> Done)> _waiting = new();
    private bool _isSending;

    /// <summary>Null if there is no answer. The continuation runs in the sender's loop, and must be short.</summary>
    public Task<Reply?> AskAsync(T item)
    {
        var done = new TaskCompletionSource<Reply?>();
        lock (_lock)
        {
            if (_waiting.Count == WaitingMax)
                return Task.FromResult<Reply?>(null);
            _waiting.Enqueue((item, done));
            if (_isSending)
                return done.Task;
            _isSending = true;
        }
        _ = Task.Run(SendAsync);
        return done.Task;
    }

    private async Task SendAsync()
    {
        while (TakeBatch() is { Length: > 0 } batch)
        {
            Task<StandingsAnswer?> asked = ask(Array.ConvertAll(batch, static it => it.Item));
            // A failure, such as a lack of sockets, must not end the loop. Callers try again or bypass the grains.
            await ((Task)asked).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            StandingsAnswer? answer = asked.IsCompletedSuccessfully ? await asked.ConfigureAwait(false) : null;
            for (int i = 0; i < batch.Length; i++)
                batch[i].Done.SetResult(i < answer?.Standings.Count ? new Reply(answer, answer.Standings[i]) : null);
            if (batch.Length < SessionClaim.BatchMax)
                await Task.Delay(Pause).ConfigureAwait(false);
        }
    }

    private (T Item, TaskCompletionSource<Reply?> Done)[] TakeBatch()
    {
        lock (_lock)
        {
            var batch = new (T, TaskCompletionSource<Reply?>)[Math.Min(_waiting.Count, SessionClaim.BatchMax)];
            for (int i = 0; i < batch.Length; i++)
                batch[i] = _waiting.Dequeue();
            _isSending = batch.Length > 0;
            return batch;
        }
    }

    internal readonly record struct Reply(StandingsAnswer Answer, SessionStanding Standing);
}
