using Microsoft.Extensions.Logging;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Server;
using Rum.Silo.Council;
using Rum.Silo.StateMachine;

namespace Rum.Silo.Control;

/// <summary>
/// Finds what late writes left here of memory that is freed, by asking the council about all that is here once a
/// minute. Only the replicas of a segment's shards are told that it is freed. Other silos may still have its fence,
/// or get a late write. Goes on in steps of bounded time, between which the silo's other errands are done. One task.
/// </summary>
internal sealed partial class LeftoverAudit(ICouncil council, PageServer server, ILogger log, TimeProvider time)
{
    // Far below the time after which a silo that does nothing else would be missed.
    private static readonly TimeSpan StepMax = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan Every = TimeSpan.FromMinutes(1);

    private readonly ILogger _log = log;
    private readonly ulong[] _segments = new ulong[CouncilMachine.AuditMax];
    private readonly StoredExtent[] _extents = new StoredExtent[CouncilMachine.AuditMax];
    private long _ended = long.MinValue;
    private ulong _cursor; // where to go on
    private bool _inExtents; // after the segments come the extents of those that live on
    private int _engine, // whose pool is gone through
        _freed,
        _cutOff;

    /// <summary>Whether it is in the middle of it: then it should be given a step soon.</summary>
    public bool UnderWay => _inExtents || _cursor > 0 || _engine > 0;

    /// <summary>Begins anew at the next step.</summary>
    public void Restart() => (_ended, _cursor, _inExtents, _engine) = (long.MinValue, 0, false, 0);

    /// <summary>Goes on with it, if it is time.</summary>
    public async Task StepAsync(CancellationToken stop)
    {
        if (!UnderWay && _ended != long.MinValue && time.GetElapsedTime(_ended) < Every)
            return;
        long begun = time.GetTimestamp();
        do
        {
            if (!await (_inExtents ? AskOfExtentsAsync(stop) : AskOfSegmentsAsync(stop)))
                return;
            if (_cursor != PagePool.ListEnd)
                continue;
            _cursor = 0;
            _inExtents = !_inExtents;
            if (!_inExtents && (_engine = (_engine + 1) % server.Engines.Count) == 0)
                End();
        } while (UnderWay && time.GetElapsedTime(begun) < StepMax);
    }

    private void End()
    {
        _ended = time.GetTimestamp();
        if (_freed > 0)
            LogOrphans(_freed);
        if (_cutOff > 0)
            LogCutOff(_cutOff);
        _freed = _cutOff = 0;
    }

    // False: the council has no answer to that now.
    private async Task<bool> AskOfSegmentsAsync(CancellationToken stop)
    {
        ulong cursor = _cursor;
        int count = await server.Engines[_engine].RunAsync(pool => pool.ListSegments(ref cursor, _segments));
        if (count > 0)
        {
            if (
                await council.AskAsync(
                    new Audit([.. _segments.Take(count).Select(static id => new SegmentId(id))]),
                    stop
                )
                is not DropsAnswer answer
            )
                return false;
            await server.DropSegmentsAsync(answer.Drops);
            _freed += answer.Drops.Count;
        }
        _cursor = cursor;
        return true;
    }

    private async Task<bool> AskOfExtentsAsync(CancellationToken stop)
    {
        ulong cursor = _cursor;
        int count = await server.Engines[_engine].RunAsync(pool => pool.ListExtents(ref cursor, _extents));
        if (count > 0)
        {
            if (
                await council.AskAsync(
                    new AuditExtents([
                        .. _extents.Take(count).Select(static it => new ExtentId(it.Segment, it.Extent)),
                    ]),
                    stop
                )
                is not DropsAnswer answer
            )
                return false;
            if (answer.Drops.Count > 0)
                _cutOff += await server.Engines[_engine].RunAsync(pool => DropOlder(pool, answer.Drops, count));
        }
        _cursor = cursor;
        return true;
    }

    private int DropOlder(PagePool pool, IReadOnlyList<Drop> drops, int count)
    {
        int dropped = 0,
            next = 0;
        foreach (Drop drop in drops)
        {
            // Both in the order in which they were asked about.
            while (
                next < count
                && (
                    _extents[next].Segment != drop.Segment
                    || _extents[next].Extent != drop.FirstPage / Layout.PagesPerExtent
                )
            )
                next++;
            if (next == count)
                break;
            dropped += pool.DropOlder(drop.Segment, drop.FirstPage, drop.PageCount, _extents[next].Newest);
        }
        return dropped;
    }

    [LoggerMessage(218, LogLevel.Information, "discarded the fences and any late writes of {Count} freed segments")]
    private partial void LogOrphans(int count);

    [LoggerMessage(
        219,
        LogLevel.Information,
        "discarded {Count} pages that late writes had left past the end of segments"
    )]
    private partial void LogCutOff(int count);
}
