using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Server;

namespace Rum.Silo.Control;

/// <summary>
/// Tells the leader which sparse segments take this silo's memory: the ledger knows only their sizes. It counts when
/// their total has changed, and repeats its note for a leader that may be new. Any thread.
/// </summary>
internal sealed class SparseCensus(Incarnation silo, PageServer server, UsageFeed feed)
{
    private const long ChangedEveryMs = 2000;
    private const long UnchangedEveryMs = 15_000;
    private const int ExtentsPerStep = 256;

    private readonly Lock _gate = new();
    private Task _counting = Task.CompletedTask;
    private long _pages;
    private long _startedMs;

    /// <summary>Starts a count if one is due. One that fails is made up for by the next.</summary>
    public void Check()
    {
        using Lock.Scope held = _gate.EnterScope();
        long pages = server.SparseUse.Pages;
        long ageMs = Environment.TickCount64 - _startedMs;
        bool due = pages != _pages ? ageMs >= ChangedEveryMs : pages > 0 && ageMs >= UnchangedEveryMs;
        if (due && _counting.IsCompleted)
            (_pages, _startedMs, _counting) = (pages, Environment.TickCount64, Task.Run(CountAsync));
    }

    private async Task CountAsync()
    {
        Dictionary<SegmentId, long> sums = [];
        var found = new (SegmentId Segment, long Bytes)[ExtentsPerStep];
        foreach (PageEngine engine in server.Engines)
        {
            for (ulong cursor = 0; cursor != PagePool.ListEnd; )
            {
                int count = await engine.RunAsync(pool => pool.MeasureSparse(ref cursor, found));
                foreach ((SegmentId segment, long bytes) in found.Take(count))
                    sums[segment] = sums.GetValueOrDefault(segment) + bytes;
            }
        }
        var largest = sums.OrderByDescending(static it => it.Value).Take(NoteSparse.SegmentsMax);
        feed.Post(new NoteSparse(silo, [.. largest.Select(static it => (it.Key, it.Value))]));
    }
}
