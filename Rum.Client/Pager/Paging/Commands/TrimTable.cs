using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

/// <summary>What silos are asked to drop or to clone, for commands that wait for it.</summary>
internal sealed class TrimTable(
    IPageChannel channel,
    IPageMapper mapper,
    IPagerEvents events,
    RegionTable regions,
    PagerAlarm alarm
)
{
    private const int Count = 64;

    private readonly Trim[] _trims = new Trim[Count];

    /// <summary>One that is unused; -1: there is none.</summary>
    internal int Free => Array.FindIndex(_trims, static trim => trim.Region is null);

    /// <summary>Asks for a run of pages in one extent of the command's region to be dropped or cloned.</summary>
    internal void Begin(int trim, PagerCommand command, long first, int count)
    {
        _trims[trim] = new Trim
        {
            Region = command.At,
            Command = command,
            First = first,
            Count = count,
        };
        command.At!.Busy++;
        command.Trims++;
        Send(command);
    }

    /// <summary>The command ended, but not what it asked for.</summary>
    internal void Forget(PagerCommand command)
    {
        foreach (ref Trim trim in _trims.AsSpan())
        {
            if (trim.Command != command)
                continue;
            trim.Command = null;
            if (!trim.Sent)
                End(ref trim);
        }
    }

    /// <summary>No silo will answer any more.</summary>
    internal void Cancel()
    {
        for (int trim = 0; trim < Count; trim++)
            if (_trims[trim].Sent)
                channel.Cancel((ulong)trim);
    }

    /// <summary>Says what waits for long.</summary>
    internal void Check(long nowNs)
    {
        foreach (ref Trim trim in _trims.AsSpan())
            Check(ref trim, nowNs);
    }

    /// <summary>Sends what the command still has to send and is due.</summary>
    internal void Send(PagerCommand command)
    {
        for (int t = 0; t < Count; t++)
        {
            ref Trim trim = ref _trims[t];
            if (trim.Region is null || trim.Sent || trim.Command != command || trim.RetryNs > mapper.NowNs)
                continue;
            SegmentHandle segment = trim.Region.Segment;
            bool taken =
                command.Kind == PagerCommandKind.Clone
                    ? channel.TryClone(command.Region.Segment, segment.Segment, trim.First, trim.Count, (ulong)t)
                    : channel.TryTrim(segment, trim.First, trim.Count, (ulong)t);
            if (!taken)
                return;
            trim.Sent = true;
        }
    }

    /// <summary>A silo answered.</summary>
    internal void Ended(ref PageCompletion c)
    {
        ref Trim trim = ref _trims[(int)c.Cookie];
        RumError hopeless = c.Status == PageStatus.Fenced ? RumError.Fenced : Refusals.Hopeless(c.Status);
        // Pages that are gone or newer count as dropped, but not as cloned.
        if (hopeless == RumError.None && c.Status != PageStatus.Ok && trim.Command?.Kind == PagerCommandKind.Clone)
            hopeless = c.Status switch
            {
                PageStatus.Gone => RumError.SessionExpired,
                PageStatus.Superseded => RumError.Fenced,
                _ => RumError.Internal,
            };
        if (
            hopeless == RumError.None
            && trim.Command is not null
            && c.Status is not (PageStatus.Ok or PageStatus.Zero or PageStatus.Gone or PageStatus.Superseded)
        )
        {
            trim.Sent = false;
            trim.Status = c.Status;
            trim.RetryNs = mapper.NowNs + Refusals.RetryDelayNs(c.Status);
            alarm.Arm(trim.RetryNs);
            return;
        }

        if (trim.Command is not null)
        {
            trim.Command.Trims--;
            if (hopeless != RumError.None)
                trim.Command.Result = hopeless;
        }

        End(ref trim);
    }

    private void End(ref Trim trim)
    {
        Region region = trim.Region!;
        trim = default;
        regions.Unbusy(region);
    }

    private void Check(ref Trim trim, long nowNs)
    {
        if (trim.Region is null || trim.Command is null)
            return;
        if (trim.StartNs == 0)
        {
            trim.StartNs = nowNs;
            trim.ReportNs = nowNs + PagerAlarm.ReportEveryNs;
        }

        if (trim.RetryNs > nowNs)
            alarm.Arm(trim.RetryNs);
        if (nowNs < trim.ReportNs)
            return;
        trim.ReportNs = nowNs + PagerAlarm.ReportEveryNs;
        events.Waiting(
            new PageTrouble(trim.Region.Segment, trim.First, true, Refusals.StatusOf(trim.Status), nowNs - trim.StartNs)
        );
    }

    /// <summary>Consecutive pages of one extent that a silo is asked to drop.</summary>
    private struct Trim
    {
        internal Region? Region;
        internal PagerCommand? Command;
        internal long First;
        internal int Count;
        internal long RetryNs;
        internal long StartNs;
        internal long ReportNs;
        internal PageStatus Status;
        internal bool Sent;
    }
}
