using System.Numerics;
using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

// Pages that are refused, late, or no longer needed.
internal sealed partial class PageReader
{
    /// <summary>A fault or a pin waits for a page that will never come.</summary>
    internal event Action<AddressSpace, PageTrouble>? GaveUp;

    /// <summary>Makes the held pages remote again, so that none stays for a scan that has ended.</summary>
    internal void DropHeld()
    {
        while (_fetches.Held > 0)
            _fetches.DropOldestHeld();
    }

    /// <summary>Makes a page that is loading remote again. What arrives for it is dropped.</summary>
    internal void Withdraw(AddressSpace space, long page)
    {
        PageEntry entry = space.Table[page];
        space.Table[page] = entry.AtRest().WithSlot(backing.AtRest(entry.Slot));
        Unwant(entry.Fetch, PageSet.Of(page).Bits);
        space.Memory.Wake(page);
    }

    /// <summary>Nobody waits for the pages of an address space any more.</summary>
    internal void Forget(AddressSpace space)
    {
        for (int index = 0; index < _fetches.End; index++)
            if (_fetches[index].Space == space)
                Unwant(index, ulong.MaxValue);
    }

    /// <summary>Gives up all requests.</summary>
    internal void CancelAll()
    {
        for (int index = 0; index < _fetches.End; index++)
            if (_fetches[index].Pending != 0)
                Cancel(index);
    }

    /// <summary>Gives up the waits that have timed out (0: none does), and returns the longest of the others.</summary>
    internal PageTrouble? Check(long timeoutNs, long nowNs)
    {
        PageTrouble? oldest = null;
        for (int index = 0; index < _fetches.End; index++)
        {
            ref BlockFetch fetch = ref _fetches[index];
            ulong missing = fetch.Wanted & (fetch.Asked | fetch.Unasked);
            if (missing == 0)
                continue;
            PageTrouble trouble = TroubleOf(fetch, BitOperations.TrailingZeroCount(missing), nowNs);
            if (timeoutNs == 0 || trouble.WaitedNs < timeoutNs)
            {
                oldest = oldest?.WaitedNs >= trouble.WaitedNs ? oldest : trouble;
                continue;
            }

            Cancel(index);
            foreach (int i in new PageSet(0, missing))
                GiveUp(ref fetch, index, i, nowNs);
        }

        return oldest;
    }

    private void Unwant(int index, ulong pages)
    {
        ref BlockFetch fetch = ref _fetches[index];
        Waiting -= BitOperations.PopCount(fetch.Wanted & pages);
        (fetch.Wanted, fetch.Unasked) = (fetch.Wanted & ~pages, fetch.Unasked & ~pages);
        (fetch.Failed, fetch.Installing) = (fetch.Failed | pages, fetch.Installing & ~pages);
        _fetches.Release(index);
        _fetches.MakeDue(index);
    }

    private void Cancel(int index)
    {
        ref BlockFetch fetch = ref _fetches[index];
        foreach (int i in new PageSet(0, fetch.Asked))
        {
            int head = fetch.At[i].Head;
            if (i == head || (fetch.Asked >> (i - 1) & 1) == 0 || fetch.At[i - 1].Head != head)
                Channel!.Cancel(CookieOf(fetch, index, head, backing.Locate(fetch.At[i].Slot).Page - (i - head)));
        }

        fetch.Failed |= fetch.Asked | fetch.Unasked;
        fetch.Asked = fetch.Unasked = 0;
        _fetches.MakeDue(index);
    }

    // Only a page that is waited for is asked for again.
    private void Refused(int index, int i, PageStatus status, long nowNs)
    {
        ref BlockFetch fetch = ref _fetches[index];
        if ((fetch.Wanted >> i & 1) == 0)
        {
            fetch.Failed |= 1UL << i;
            return;
        }

        fetch.Status = status;
        if (status == PageStatus.Lost || Refusals.IsGone(status) && nowNs - fetch.SinceNs >= goneTimeoutNs)
            GiveUp(ref fetch, index, i, nowNs);
        else
            (fetch.Unasked, fetch.RetryNs) = (fetch.Unasked | 1UL << i, nowNs + Refusals.RetryDelayNs(status));
    }

    private void GiveUp(ref BlockFetch fetch, int index, int i, long nowNs)
    {
        if (IsCurrent(fetch, index, i) && !backing.HasOtherCopy(fetch.At[i].Slot))
        {
            GaveUp?.Invoke(fetch.Space, TroubleOf(fetch, i, nowNs));
            if ((fetch.Touched >> i & 1) != 0)
                fetch.Space.Memory.Poison(fetch.First + i);
        }

        Abandon(ref fetch, index, i);
    }

    // A thread that waits for the page faults again.
    private void Abandon(ref BlockFetch fetch, int index, int i)
    {
        (AddressSpace space, long page) = (fetch.Space, fetch.First + i);
        if (IsCurrent(fetch, index, i))
            space.Table[page] = space.Table[page].AtRest().WithSlot(backing.AtRest(fetch.At[i].Slot));
        if ((fetch.Wanted >> i & 1) != 0)
            space.Memory.Wake(page);
        room.GiveFrame(fetch.At[i].Frame);
        End(ref fetch, i);
    }

    private PageTrouble TroubleOf(in BlockFetch fetch, int i, long nowNs)
    {
        (SegmentHandle segment, long page) = backing.Locate(fetch.At[i].Slot);
        return new(segment, page, false, Refusals.StatusOf(fetch.Status), nowNs - fetch.SinceNs);
    }
}
