using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

// Commands that wait for long.
internal sealed partial class CommandRunner
{
    /// <summary>
    /// Calls that have not come on for the fault time-out end with Timeout; a flush also where lost shards hold the
    /// room that it needs. What they had written or dropped stays on its way. Returns whether a call has waited
    /// long enough for a report.
    /// </summary>
    internal bool Check(long nowNs)
    {
        bool isSlow = false;
        for (int i = 0; i < _activeCount; i++)
        {
            PagerCommand command = _active[i]!;
            if (command.Kind == PagerCommandKind.Map)
            {
                if (mapping.CheckTakeOver(command, nowNs))
                    Finish(i--);
                continue;
            }

            // Neither waits for a silo, and a refresh has a limit of its own.
            if (command.Kind == PagerCommandKind.Refresh || IsPin(command) && command.Phase == 0)
            {
                command.ProgressNs = nowNs;
                continue;
            }

            long waited = nowNs - command.ProgressNs;
            bool late = command.IsCancelled || options.FaultTimeoutNs > 0 && waited >= options.FaultTimeoutNs;
            bool lost =
                waited >= options.GoneTimeoutNs
                && (
                    IsPin(command) ? waits.IsFullOfLost : IsFlush(command) && command.Writes == 0 && core.Writer.HasLost
                );
            if (!late && !lost)
            {
                isSlow |= command.Trims == 0 && waited >= PagerAlarm.ReportEveryNs;
                continue;
            }

            command.Result = lost ? RumError.ShardLost : RumError.Timeout;
            Forget(command);
            if (IsPin(command) && !command.At!.Closed)
                pinning.Unpin(command);
            Finish(i--);
        }

        trims.Check(nowNs);
        for (int i = 0; i < _activeCount; i++)
            if (_active[i]!.Trims > 0)
                trims.Send(_active[i]!);
        return isSlow;
    }

    /// <summary>Whether a command waits for something that the engine is not notified of.</summary>
    internal bool NeedsPolling()
    {
        foreach (PagerCommand? command in _active.AsSpan(0, _activeCount))
            if (command!.Kind == PagerCommandKind.Refresh)
                return true;
        return false;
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
