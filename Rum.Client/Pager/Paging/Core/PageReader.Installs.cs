using System.Numerics;
using Rum.Core;
using Rum.Pager.Linux;

namespace Rum.Pager.Paging;

// Pages that have arrived.
internal sealed unsafe partial class PageReader
{
    /// <summary>A worker has installed so many pages at the front of a run. The pager installs the others.</summary>
    internal void EndInstall(int ticket, int installed)
    {
        (int index, int first, int count) = (ticket >> 16, (byte)(ticket >> 8), (byte)ticket);
        ref BlockFetch fetch = ref _fetches[index];
        fetch.Installing &= ~PageSet.Run(first, count);
        // The table follows changes of the mappings only while no worker has a run.
        for (int i = first; i < first + installed; i++)
            Invariant.Check(IsCurrent(fetch, index, i));
        Installed(ref fetch, first, installed);
        _fetches.MakeDue(index);
    }

    // The program may have unmapped, moved or discarded the page meanwhile.
    private static bool IsCurrent(in BlockFetch fetch, int index, int i) =>
        !fetch.Space.IsGone
        && fetch.Space.Table[fetch.First + i] is { Place: PagePlace.Loading } entry
        && entry.Fetch == index;

    // False: the mappings are changing, and the kernel installs nothing until the pager has read how.
    private bool TryInstall(ref BlockFetch fetch, int index)
    {
        foreach (int i in new PageSet(0, fetch.Answered))
            if ((fetch.Failed >> i & 1) != 0 || !IsCurrent(fetch, index, i))
                Abandon(ref fetch, index, i);
        for (int most = PageBlock.Pages; fetch.Answered is not 0 and var left; )
        {
            int i = BitOperations.TrailingZeroCount(left),
                count = Math.Min(RunOf(fetch, left, i), most);
            if (TryOffer(ref fetch, index, i, count))
                continue;
            int installed = fetch.IsBlank
                ? fetch.Space.Memory.FillZeros(fetch.First + i, count)
                : fetch.Space.Memory.Install(fetch.First + i, room.AddressOf(fetch.At[i].Frame), count);
            if (installed is -PagerNative.Eagain or -PagerNative.Enomem)
                return false;
            if (installed == -PagerNative.Estale)
                fetch.Space.Table[fetch.First + i] = default;
            if (installed == -PagerNative.Eexist)
                fetch.Space.Memory.Wake(fetch.First + i);
            // A page that the table lacks may be one that the program is discarding. Evicting it would bring it back.
            if (installed > 0 || installed == -PagerNative.Eexist && !fetch.IsBlank)
                Installed(ref fetch, i, Math.Max(installed, 1));
            else if (installed == -PagerNative.Enoent && count > 1)
                most = 1; // The block spans two mappings.
            else
                Abandon(ref fetch, index, i);
        }

        return true;
    }

    private bool TryOffer(ref BlockFetch fetch, int index, int i, int count)
    {
        ulong run = PageSet.Run(i, count);
        int ticket = index << 16 | i << 8 | count;
        byte* images = fetch.IsBlank ? null : room.AddressOf(fetch.At[i].Frame);
        if ((fetch.Offered & run) != 0 || !fetch.Space.Memory.TryBeginInstall(fetch.First + i, images, count, ticket))
            return false;
        (fetch.Installing, fetch.Offered) = (fetch.Installing | run, fetch.Offered | run);
        return true;
    }

    private void Installed(ref BlockFetch fetch, int first, int count)
    {
        PageTable table = fetch.Space.Table;
        room.Installed(fetch.At[first].Frame, count);
        for (int i = first; i < first + count; i++)
        {
            int slot = fetch.At[i].Slot;
            long? waitedNs = null;
            if ((fetch.Wanted >> i & 1) != 0)
                waitedNs = counts.Resolved(fetch.SinceNs, slot == PageEntry.NoSlot ? null : backing.Locate(slot));
            policy.Arrived(table[fetch.First + i], table.BlockOf(fetch.First + i), waitedNs);
            End(ref fetch, i);
            slot = backing.Keeps(slot, (fetch.Zeros >> i & 1) != 0) ? slot : PageEntry.NoSlot;
            table[fetch.First + i] = table[fetch.First + i].At(PagePlace.Resident).WithSlot(slot);
        }
    }

    private void End(ref BlockFetch fetch, int i)
    {
        backing.Release(fetch.At[i].Slot);
        Waiting -= (int)(fetch.Wanted >> i & 1);
        (fetch.Pending, fetch.Wanted) = (fetch.Pending & ~(1UL << i), fetch.Wanted & ~(1UL << i));
        room.Loading--;
    }
}
