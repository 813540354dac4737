using Rum.Core;

namespace Rum.Pager.Paging;

/// <summary>
/// Pins that may have to wait for their pages.
/// </summary>
internal sealed class PinCommands(ResidentPins pins, ResidentTable residents, FaultHandler faults, Evictor evictor)
{
    internal bool AdvancePin(PagerCommand command)
    {
        Region region = command.At!;
        if (command.Phase == 0)
        {
            command.Result = BeginPin(command, region);
            if (command.Result != RumError.None)
                return true;
            command.Phase = 1;
        }

        if (command.Result != RumError.None)
        {
            Unpin(command);
            return true;
        }

        faults.AskForPins(region, command.Cursor, command.End);
        while (command.Cursor < command.End && region[command.Cursor].State == PageState.Present)
            command.Cursor++;
        return command.Cursor == command.End;
    }

    /// <summary>
    /// Owner: a pin that becomes a hold as soon as the pages are there, so that its end needs no command.
    /// </summary>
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
        Region region = command.At!;
        for (long page = command.First; page < command.End; page++)
            if (region[page].Pins == 0)
                return RumError.InvalidArgument;
        for (long page = command.First; page < command.End; page++)
        {
            PageWord word = region[page].Unpin();
            region.Set(page, word);
            if (word.Pins > 0)
                continue;
            pins.Remove();
            if (word.State == PageState.Present)
                residents.Order.Add(word.Index);
        }

        evictor.WantRoom();
        return RumError.None;
    }

    private RumError BeginPin(PagerCommand command, Region region)
    {
        if (command.End - command.First > pins.Budget)
            return RumError.PinBudgetExceeded;
        int added = 0;
        for (long page = command.First; page < command.End; page++)
        {
            int before = region[page].Pins;
            if (before == PageWord.MaxPins)
                return RumError.InvalidArgument;
            if (before == 0)
                added++;
        }

        if (!pins.TryAdd(added))
            return RumError.PinBudgetExceeded;

        for (long page = command.First; page < command.End; page++)
        {
            PageWord word = region[page];
            if (word.Pins == 0 && word.State == PageState.Present)
                residents.Order.Remove(word.Index);
            region.Set(page, word.Pin());
        }

        return RumError.None;
    }
}
