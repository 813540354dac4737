using Rum.Core;
using Rum.Pager.Linux;

namespace Rum.Pager.Paging;

/// <summary>
/// How many pages are pinned; and pins and copies of pages that are here, by threads of the program, without a word to
/// the engine's owner. See <see cref="SharedRegion"/> for how the two keep out of each other's way.
/// </summary>
internal sealed unsafe class ResidentPins(
    RegionTable regions,
    CacheMemory cache,
    PagerCore core,
    int cachePages,
    PinCounts counts
)
{
    private const int CopyPinsMax = 64;

    /// <summary>Why there are no regions any more.</summary>
    internal RumError Revoked { get; set; }

    /// <summary>Pages that are pinned.</summary>
    internal int Count => counts.Total;

    /// <summary>Pages that may be pinned: the rest must keep faults going.</summary>
    internal int Budget => Math.Max(cachePages - Math.Max(cachePages / 8, 8) - LoansMax, 0);

    // The channel knows what it wants only when it knows its drivers, which come and go.
    private int LoansMax => Math.Max(core.Loans, Math.Min(core.Channel!.LandingBuffers, cache.LoansMax));

    /// <summary>Changes the number of pinned pages, and returns the new one.</summary>
    internal int Add(Region region, int pages)
    {
        region.Shared.CountPinned(pages);
        return counts.Add(pages);
    }

    /// <summary>Owner: a region is gone, with what the program has pinned there.</summary>
    internal void Forget(Region region) => counts.Add(-region.Shared.TakePinned());

    /// <inheritdoc cref="IResidentAccess.PinsLeaveRoom"/>
    internal bool LeaveRoom => Count <= LastingBudget;

    // Lasting pins leave some pages to those that live only as long as a copy, else these could wait for ever.
    private int LastingBudget => Budget - Math.Clamp(Budget / 8, 1, CopyPinsMax);

    /// <inheritdoc cref="IResidentAccess.TryPin"/>
    internal RumError TryPin(nint address, long length)
    {
        RumError error = Enter(address, length, out Region? region, out long first, out long end);
        if (error != RumError.None)
            return error;
        if (end - first > LastingBudget)
            error = RumError.PinBudgetExceeded;
        else if (!region!.Shared.TryHold(first, end))
            error = RumError.Pending;
        else if (region.Shared.PinHeld(first, end) is > 0 and var added && Add(region, added) > LastingBudget)
        {
            Add(region, region.Shared.Unpin(first, end));
            error = RumError.PinBudgetExceeded;
        }

        region!.Shared.EndUse();
        return error;
    }

    /// <inheritdoc cref="IResidentAccess.EndTryPin"/>
    internal void EndTryPin(nint address, long length) => EndHold(address, length, isPinned: true);

    /// <inheritdoc cref="IResidentAccess.EndHold"/>
    internal void EndHold(nint address, long length, bool isPinned = false)
    {
        if (Enter(address, length, out Region? region, out long first, out long end) != RumError.None)
            return;
        if (isPinned)
            Add(region!, region!.Shared.Unpin(first, end));
        else
            region!.Shared.EndHold(first, end);
        region.Shared.EndUse();
    }

    /// <inheritdoc cref="IResidentAccess.TryCopy"/>
    internal RumError TryCopy(nint remote, nint local, long length, bool write)
    {
        RumError error = Enter(remote, length, out Region? region, out long first, out long end);
        if (error != RumError.None)
            return error;
        if (write && region!.ReadOnly)
        {
            error = RumError.ReadOnly;
        }
        else if (!region!.Shared.TryHold(first, end))
        {
            error = RumError.Pending;
        }
        else
        {
            PagerNative.Memcpy((void*)(write ? remote : local), (void*)(write ? local : remote), (nuint)length);
            region.Shared.EndHold(first, end);
        }

        region.Shared.EndUse();
        return error;
    }

    /// <summary>Whether a range is remote memory of which a page is not pinned.</summary>
    internal bool MayFault(nint address, long length)
    {
        if (Enter(address, length, out Region? region, out long page, out long end) != RumError.None)
            return length > 0 && region?.Contains(address) == true;
        while (page < end && region!.Shared.IsKept(page))
            page++;
        region!.Shared.EndUse();
        return page < end;
    }

    /// <summary>Finds the region of a range and enters it; its user leaves it.</summary>
    private RumError Enter(nint address, long length, out Region? region, out long first, out long end)
    {
        first = end = 0;
        region = regions.FindFromOutside(address);
        if (region is null || !region.Shared.TryUse())
            return Revoked != RumError.None ? Revoked : RumError.BadPointer;
        long offset = address - region.Address;
        first = offset >> Layout.PageShift;
        end = Layout.PagesFor(offset + length);
        if (length > 0 && end <= region.Pages)
            return RumError.None;
        region.Shared.EndUse();
        return RumError.BadPointer;
    }
}
