using Rum.Core;

namespace Rum.Pager.Paging;

/// <summary>
/// Puts images where pages of the program are missing, whatever stands there: also where an access was given up, and
/// where the kernel holds a slot.
/// </summary>
internal sealed unsafe class PageInstaller(IPageMapper mapper, CacheMemory cache)
{
    // Longer runs are moved also where single pages are copied faster.
    private const int CopiedRunMax = 8;

    /// <summary>Maps a run of slots that were fetched into, and gives them back to the cache.</summary>
    internal void FillRun(Region region, long page, int slot, int count)
    {
        if (!region.Copies && !(mapper.CopiesFaster && count <= CopiedRunMax && cache.TryTakeUnbacked(count)))
        {
            MoveRun(region, page, slot, count);
            return;
        }

        mapper.CopyIn(region.AddressOf(page), cache.AddressOf(slot), count, out int done);
        for (int i = 0; i < count; i++)
        {
            nint address = region.AddressOf(page + i);
            if (i >= done && CopyBack(region, address, cache.AddressOf(slot + i)) == MapOutcome.Exists)
                mapper.Wake(address);
            cache.Give(slot + i);
        }
    }

    /// <summary><see cref="Fill"/> for a run, by one call where nothing is in the way.</summary>
    internal void MoveRun(Region region, long page, int slot, int count)
    {
        mapper.MoveIn(region.AddressOf(page), slot, count, out int done);
        for (int i = 0; i < done; i++)
            cache.GiveHole(slot + i);
        for (int i = done; i < count; i++)
            Fill(region, page + i, slot + i);
    }

    /// <summary>
    /// <see cref="MoveRun"/> for pages that nobody has asked for, which may lie under a mapping of the program's own.
    /// Returns how many at the front were mapped.
    /// </summary>
    internal int MoveZeros(Region region, long page, int slot, int count)
    {
        MapOutcome outcome = mapper.MoveIn(region.AddressOf(page), slot, count, out int done);
        for (int i = 0; i < done; i++)
            cache.GiveHole(slot + i);
        // The run stops behind the first obstacle: the pages after it have not been tried.
        int mapped = done < count && outcome != MapOutcome.Replaced ? done + 1 : done;
        if (mapped > done)
            Fill(region, page + done, slot + done);
        for (int i = mapped; i < count; i++)
            cache.Give(slot + i);
        return mapped;
    }

    /// <summary>Maps one slot that is ours at a missing page; the slot is a hole afterwards.</summary>
    internal void Fill(Region region, long page, int slot)
    {
        nint address = region.AddressOf(page);
        MapOutcome outcome = mapper.MoveIn(address, slot, 1, out _);
        if (outcome == MapOutcome.Exists && region.Poisoned)
        {
            // What stands there is the mark of a fault that was given up; the page has come after all.
            mapper.Drop(address, 1);
            outcome = mapper.MoveIn(address, slot, 1, out _);
        }

        if (outcome != MapOutcome.Done)
            FillOtherwise(address, slot, outcome);
        cache.GiveHole(slot);
    }

    /// <summary>Maps a copy at a missing page, also where an access to it was given up.</summary>
    internal MapOutcome CopyBack(Region region, nint address, byte* image)
    {
        MapOutcome outcome = mapper.CopyIn(address, image, 1, out _);
        Invariant.Check(outcome != MapOutcome.Replaced);
        if (outcome != MapOutcome.Exists || !region.Poisoned)
            return outcome;
        mapper.Drop(address, 1);
        return mapper.CopyIn(address, image, 1, out _);
    }

    /// <summary>
    /// MOVE found the slot held by the kernel, or a page there already: a copy does it; the slot's own physical page
    /// goes.
    /// </summary>
    private void FillOtherwise(nint address, int slot, MapOutcome outcome)
    {
        Invariant.Check(outcome is not (MapOutcome.Missing or MapOutcome.Replaced));
        if (
            outcome == MapOutcome.Exists
            || mapper.CopyIn(address, cache.AddressOf(slot), 1, out _) == MapOutcome.Exists
        )
            mapper.Wake(address);
        mapper.UnbackSlots(slot, 1);
    }

    internal static void Copy(byte* to, byte* from) =>
        new ReadOnlySpan<byte>(from, Layout.PageSize).CopyTo(new Span<byte>(to, Layout.PageSize));
}
