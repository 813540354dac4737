using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Council;

namespace Rum.Silo.Control;

/// <summary>
/// Tells the leader the figures of the map partitions that are open here, when they have changed, and again for a
/// leader that may be new. Any thread.
/// </summary>
internal sealed class MapCensus(Incarnation silo, CouncilRouter council)
{
    private const long CountEveryMs = 2000;

    private readonly Lock _gate = new();
    private Task _sending = Task.CompletedTask;
    private PartitionCounts[] _sent = [];
    private long _countedMs;
    private long _sentMs;

    /// <summary>Null until a partition has been activated.</summary>
    public Func<PartitionCounts[]>? Count { get; set; }

    /// <summary>Starts a count if one is due. One that fails is made up for by the next.</summary>
    public void Check()
    {
        using Lock.Scope held = _gate.EnterScope();
        long nowMs = Environment.TickCount64;
        if (Count is { } count && nowMs - _countedMs >= CountEveryMs && _sending.IsCompleted)
            (_countedMs, _sending) = (nowMs, Task.Run(() => SendAsync(count(), nowMs)));
    }

    private async Task SendAsync(PartitionCounts[] counts, long nowMs)
    {
        if (nowMs - _sentMs < NoteMaps.RepeatMs && counts.SequenceEqual(_sent))
            return;
        try
        {
            using var timeout = new CancellationTokenSource(TimeSpan.FromMilliseconds(NoteMaps.RepeatMs));
            foreach (PartitionCounts[] batch in counts.Chunk(NoteMaps.PartitionsMax))
                await council.AskForGrainAsync(new NoteMaps(silo, batch), timeout.Token);
            (_sent, _sentMs) = (counts, nowMs);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or ObjectDisposedException)
        {
            // Membership reports a council that does not answer.
        }
    }
}
