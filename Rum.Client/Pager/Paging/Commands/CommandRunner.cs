using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

/// <summary>Commands of application threads: each is carried on step by step until it ends.</summary>
internal sealed partial class CommandRunner(
    IPageMapper mapper,
    IPageChannel channel,
    IPagerEvents events,
    PagerEngineOptions options,
    RegionTable regions,
    SegmentBacking backing,
    TrimTable trims,
    PagerCore core,
    LongWaits waits,
    ResidentPins pins,
    PrefetchRanges ranges,
    RegionOpener opener,
    PagerAlarm alarm,
    MapCommands mapping,
    FlushCommands flushing,
    DiscardCommands discarding,
    PinCommands pinning,
    CloneCommands cloning,
    RefreshCommands refreshing
)
{
    private const int Slots = 256;

    private readonly PagerCommand?[] _active = new PagerCommand?[Slots];
    private int _activeCount;

    /// <summary>Whether one is being carried out.</summary>
    internal bool Any => _activeCount > 0;

    /// <summary>
    /// Takes a command; it is completed through <see cref="IPagerEvents.Completed"/>, maybe before this returns.
    /// </summary>
    internal void Take(PagerCommand command)
    {
        command.Reset();
        command.Result = Begin(command);
        if (command.Result != RumError.None || Advance(command))
        {
            events.Completed(command);
            return;
        }

        Invariant.Check(_activeCount < Slots);
        command.ProgressNs = mapper.NowNs;
        _active[_activeCount++] = command;
        alarm.Arm(command.ProgressNs + PagerAlarm.TickNs);
        channel.Submit();
    }

    private RumError Begin(PagerCommand command)
    {
        if (command.Kind == PagerCommandKind.Revoke)
        {
            if (command.Address == 0)
                Revoke(command.Why);
            else if (regions.StartingAt(command.Address) is { } region)
                Abandon(region, command.Why);
            return RumError.None;
        }

        if (pins.Revoked != RumError.None)
            return pins.Revoked;
        if (command.Kind == PagerCommandKind.Map)
            return mapping.BeginMap(command);
        return Locate(command);
    }

    /// <summary>Finds the region and the pages of a command.</summary>
    private RumError Locate(PagerCommand command)
    {
        if (command.Kind is PagerCommandKind.Unmap or PagerCommandKind.Resize or PagerCommandKind.Clone)
        {
            Region? whole = regions.StartingAt(command.Address);
            if (whole is null)
                return RumError.BadPointer;
            command.At = whole;
            command.End = whole.Pages;
            if (command.Kind != PagerCommandKind.Resize)
                return RumError.None;
            if (command.Length < 0 || command.Length > whole.Reserved)
                return RumError.InvalidArgument;
            command.First = command.Cursor = Math.Min(Layout.PagesFor(command.Length), whole.Pages);
            return RumError.None;
        }

        bool flush = command.Kind is PagerCommandKind.Flush or PagerCommandKind.FlushAndDrop;
        if (flush && command.Length == 0)
        {
            command.All = true;
            return RumError.None;
        }

        if (command.Length <= 0)
            return RumError.InvalidArgument;
        Region? region = regions.Find(command.Address);
        if (region is null || command.Length > (region.Pages << Layout.PageShift) - (command.Address - region.Address))
            return RumError.BadPointer;
        long offset = command.Address - region.Address;
        command.At = region;
        bool inward = command.Kind == PagerCommandKind.Discard;
        command.First = command.Cursor = inward ? Layout.PagesFor(offset) : offset >> Layout.PageShift;
        command.End = inward ? (offset + command.Length) >> Layout.PageShift : Layout.PagesFor(offset + command.Length);
        return RumError.None;
    }

    /// <summary>Carries all on; returns whether one ended.</summary>
    internal bool Advance()
    {
        bool any = false;
        for (int i = 0; i < _activeCount; i++)
        {
            PagerCommand command = _active[i]!;
            if (Advance(command))
            {
                Finish(i--);
                any = true;
                continue;
            }

            (long, int, int) reached = (command.Cursor, command.Writes + (command.Trims << 16), command.RegionCursor);
            if (reached != command.Reached)
                (command.Reached, command.ProgressNs) = (reached, mapper.NowNs);
        }

        return any;
    }

    // The last command takes its index, which a loop must therefore visit again.
    private void Finish(int index)
    {
        PagerCommand command = _active[index]!;
        _active[index] = _active[--_activeCount];
        _active[_activeCount] = null;
        events.Completed(command);
    }

    /// <summary>Carries a command on; true: it ended.</summary>
    private bool Advance(PagerCommand command)
    {
        // Another thread has unmapped the region.
        if (command is { All: false, At.Closed: true })
        {
            command.Result = RumError.BadPointer;
            Forget(command);
            return true;
        }

        switch (command.Kind)
        {
            case PagerCommandKind.Flush or PagerCommandKind.FlushAndDrop:
                return flushing.AdvanceFlush(command);
            case PagerCommandKind.Refresh:
                return refreshing.AdvanceRefresh(command);
            case PagerCommandKind.Discard:
                return discarding.AdvanceDiscard(command);
            case PagerCommandKind.Resize:
                return discarding.AdvanceResize(command);
            case PagerCommandKind.Unmap:
                if (command.WriteBack && !flushing.FlushRange(command))
                    return false;
                if ((command.WriteBack || command.Flushed) && !command.At!.ReadOnly && command.Result == RumError.None)
                    channel.Settle(command.At.Segment);
                opener.Close(command.At!);
                return true;
            case PagerCommandKind.Map:
                return mapping.AdvanceMap(command);
            case PagerCommandKind.Clone:
                return cloning.AdvanceClone(command);
            case PagerCommandKind.Prefetch:
                if (command.Pages.IsEmpty)
                    ranges.Add(command.At!, command.First, command.End);
                foreach (int page in command.Pages.Span)
                    ranges.Add(command.At!, command.First + page, Math.Min(command.First + page + 1, command.End));
                return true;
            case PagerCommandKind.Pin:
                return pinning.AdvancePin(command);
            case PagerCommandKind.Hold:
                return pinning.AdvanceHold(command);
            case PagerCommandKind.Unpin:
                command.Result = pinning.Unpin(command);
                return true;
            default:
                return true;
        }
    }

    /// <summary>The silos have answered a take-over, a trim or a clone.</summary>
    internal void Answered(PageCompletion c)
    {
        if (c.Operation != PageOperation.TakeOver)
        {
            trims.Ended(ref c);
            return;
        }

        foreach (PagerCommand? command in _active.AsSpan(0, _activeCount))
            if (command!.Kind == PagerCommandKind.Map && command.Cookie == c.Cookie)
                MapCommands.TakeOverEnded(command, c.Status);
    }

    /// <summary>The session is over: no silo will answer.</summary>
    private void Revoke(RumError why)
    {
        pins.Revoked = why;
        while (regions.Open.Length > 0)
            Abandon(regions.Open[0], why);
        trims.Cancel();
        for (int i = 0; i < _activeCount; i++)
        {
            PagerCommand command = _active[i]!;
            if (command.Kind != PagerCommandKind.Map)
                continue;
            channel.Cancel(command.Cookie);
            command.Result = why;
            Finish(i--);
        }

        // No view leads this client to the silos that would answer.
        core.Writer.CancelAll(channel);
        core.Reader.CancelAll();
    }

    /// <summary>Unmaps a region that can't go on; the commands at work on it end with <paramref name="why"/>.</summary>
    internal void Abandon(Region region, RumError why)
    {
        opener.Close(region);
        for (int i = 0; i < _activeCount; i++)
        {
            PagerCommand command = _active[i]!;
            if (command.At != region && !(command.All && why == pins.Revoked && why != RumError.None))
                continue;
            command.Result = why;
            Forget(command);
            Finish(i--);
        }
    }

    /// <summary>Write-backs and trims that still name a command no longer count for it.</summary>
    private void Forget(PagerCommand command)
    {
        backing.Forget(command);
        trims.Forget(command);
    }
}
