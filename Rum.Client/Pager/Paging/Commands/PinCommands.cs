using Rum.Core;

namespace Rum.Pager.Paging;

/// <summary>Pins that may have to wait for their pages.</summary>
internal sealed class PinCommands(IPageMapper mapper, ResidentPins pins, PagerCore core)
{
    // The addresses at which recent pins ended. There is one for each thread that may walk through memory.
    private readonly nint[] _ends = new nint[64];
    private uint _pins;

    internal bool AdvancePin(PagerCommand command)
    {
        Region region = command.At!;
        if (command.Phase == 0)
        {
            if (region.ReadOnly && region.Shared.IsDraining(command.First, command.End))
                return false;
            command.Result = BeginPin(command, region);
            if (command.Result != RumError.None)
                return true;
            (command.Phase, command.StartNs, command.Continues) = (1, mapper.NowNs, Continues(command));
        }

        if (command.Result != RumError.None)
        {
            Unpin(command);
            return true;
        }

        long nowNs = mapper.NowNs;
        for (long page = command.Cursor; page < command.End; page = PageBlock.EndOf(page))
            if (
                !core.Faults.TryBring(
                    region.Space,
                    PageSet.From(page, command.End),
                    command.Continues,
                    command.StartNs,
                    nowNs
                )
            )
                break;
        while (command.Cursor < command.End && region[command.Cursor].IsLocal)
            command.Cursor++;
        return command.Cursor == command.End;
    }

    /// <summary>A pin that becomes a hold as soon as the pages are there, so that its end needs no command.</summary>
    internal bool AdvanceHold(PagerCommand command)
    {
        if (!AdvancePin(command))
            return false;
        if (command.Result != RumError.None)
            return true;
        command.At!.Shared.Hold(command.First, command.End);
        command.Result = Unpin(command);
        return true;
    }

    internal RumError Unpin(PagerCommand command)
    {
        SharedRegion shared = command.At!.Shared;
        for (long page = command.First; page < command.End; page++)
            if (shared.PinsOf(page) == 0)
                return RumError.InvalidArgument;
        pins.Add(command.At, shared.AddPins(command.First, command.End, -1));
        core.Evictor.Unstick();
        return RumError.None;
    }

    private bool Continues(PagerCommand command)
    {
        // The fault handler follows pins of single pages by itself.
        if (command.End - command.First == 1)
            return false;
        int last = _ends.AsSpan().IndexOf(command.Address);
        _ends[last >= 0 ? last : _pins++ % _ends.Length] = command.Address + (nint)command.Length;
        return last >= 0;
    }

    private RumError BeginPin(PagerCommand command, Region region)
    {
        if (command.End - command.First > pins.Budget)
            return RumError.PinBudgetExceeded;
        for (long page = command.First; page < command.End; page++)
            if (region.Shared.PinsOf(page) == SharedRegion.PinsMax)
                return RumError.InvalidArgument;
        if (pins.Add(region, region.Shared.AddPins(command.First, command.End, 1)) <= pins.Budget)
            return RumError.None;
        pins.Add(region, region.Shared.AddPins(command.First, command.End, -1));
        return RumError.PinBudgetExceeded;
    }
}
