using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

// Commands that wait for long.
internal sealed partial class CommandRunner
{
    /// <summary>
    /// Calls that have not come on for the fault time-out end with Timeout; a flush also where lost shards hold the
    /// room that it needs. What they had written or dropped stays on its way.
    /// </summary>
    internal void Check(long nowNs)
    {
        for (int i = 0; i < _activeCount; )
        {
            PagerCommand command = _active[i]!;
            if (command.Kind == PagerCommandKind.Map)
            {
                if (mapping.CheckTakeOver(command, nowNs))
                    Finish(i);
                else
                    i++;
                continue;
            }

            long waited = nowNs - command.ProgressNs;
            bool late = options.FaultTimeoutNs > 0 && waited >= options.FaultTimeoutNs;
            bool lost =
                IsFlush(command)
                && command.Writes == 0
                && waited >= options.GoneTimeoutNs
                && writes.LostHoldRoom
                && (late || !evictor.EvictAnyClean(nowNs));
            if (!late && !lost)
            {
                // Pages that are pinned and those that are dropped say so themselves.
                if (!IsPin(command) && command.Trims == 0 && waited >= PagerAlarm.ReportEveryNs)
                    SayCommandWaits(command, waited, nowNs);
                i++;
                continue;
            }

            command.Result = lost ? RumError.ShardLost : RumError.Timeout;
            Forget(command);
            if (IsPin(command))
                pinning.Unpin(command);
            Finish(i);
        }

        trims.Check(nowNs);
        for (int i = 0; i < _activeCount; i++)
            if (_active[i]!.Trims > 0)
                trims.Send(_active[i]!);
    }

    /// <summary>
    /// A call that doesn't come on names a page of its range that is on its way, out or in. Those that were refused are
    /// named where they wait to be sent again.
    /// </summary>
    private void SayCommandWaits(PagerCommand command, long waited, long nowNs)
    {
        if (!alarm.MayReport(nowNs))
            return;
        foreach (ref WriteBack w in writes.All)
        {
            if (w.Region is null || w.Region != command.At || w.Page < command.First || w.Page >= command.End)
                continue;
            events.Waiting(new PageTrouble(w.Region!.Segment, w.Page, true, Refusals.StatusOf(w.Status), waited));
            return;
        }

        foreach (ref PageFetch f in fetches.All)
        {
            if (
                f.Count == 0
                || f.Wanted != 0
                || f.Region != command.At
                || f.First >= command.End
                || f.First + f.Count <= command.First
            )
                continue;
            events.Waiting(new PageTrouble(f.Region!.Segment, f.First, false, Refusals.StatusOf(f.Status), waited));
            return;
        }
    }

    private static bool IsFlush(PagerCommand command) =>
        command.Kind is PagerCommandKind.Flush or PagerCommandKind.FlushAndDrop or PagerCommandKind.Clone;

    private static bool IsPin(PagerCommand command) => command.Kind is PagerCommandKind.Pin or PagerCommandKind.Hold;

    /// <summary>A page can't be had that pins may wait for: they end.</summary>
    internal void FailPins(Region region, long page, PageStatus status)
    {
        for (int i = 0; i < _activeCount; i++)
        {
            PagerCommand command = _active[i]!;
            if (!IsPin(command) || command.At != region || page < command.First || page >= command.End)
                continue;
            command.Result = status switch
            {
                PageStatus.Lost => RumError.ShardLost,
                PageStatus.Gone => RumError.NotFound,
                PageStatus.Fenced => RumError.Fenced,
                _ => RumError.Timeout,
            };
        }
    }
}
