using Rum.Core;
using Rum.Pager.Linux;
using Rum.Pager.Paging;
using static Rum.Pager.Linux.PageMapBits;

namespace Rum.Pager.Jobs;

/// <summary>
/// Keeps the fact that a page is remote in the process's own page table. Since Linux 6.4, write-protecting an absent
/// page leaves a marker there, which stays and goes as a swap entry does. The pager's table only says where the
/// contents are: a page whose marker is gone was discarded, whether or not the kernel has reported that.
/// </summary>
/// <remarks>
/// Invariant: unless <see cref="HasUnmarked"/>, a page that the table has as remote has its marker until the program
/// discards it. So no range that holds such a page is ever protected or unprotected as a whole. The page map also lacks
/// a marker that an unreported mremap has moved, so a gap counts only if the kernel has nothing to report afterwards.
/// </remarks>
internal sealed class RemoteMarkers(Userfaultfd faults, int pageMap, PageTable table, bool isOn) : IPageMarkers
{
    private const ulong Marker = Swapped | WriteProtected;

    // Pages that may have left without a marker, because the mappings were changing.
    private readonly List<long> _unmarked = [];

    /// <summary>False on older kernels, where the table alone decides.</summary>
    internal bool IsOn => isOn;

    internal bool HasUnmarked => _unmarked.Count > 0;

    public bool HasUnreadChange() => faults.HasUnreadChange();

    public ulong MarkedFrom(long page)
    {
        Span<ulong> entries = Read(page, stackalloc ulong[PageBlock.Pages]);
        ulong marked = 0;
        for (int i = 0; i < entries.Length; i++)
            marked |= ((entries[i] & Marker) == Marker ? 1UL : 0) << i;
        return marked;
    }

    /// <summary>How many fetched pages at the front of a run may be installed, or the error. Any thread.</summary>
    internal int CountMarked(long page, int count)
    {
        Span<ulong> entries = isOn ? Read(page, stackalloc ulong[count]) : [];
        for (int i = 0; i < entries.Length; i++)
        {
            if ((entries[i] & Marker) == Marker)
                continue;
            // What is left is a guard, or the poison of a lost page.
            return i > 0 ? i
                : faults.HasUnreadChange() ? -PagerNative.Eagain
                : (entries[i] & PresentOrSwapped) == 0 ? -PagerNative.Estale
                : (entries[i] & Present) != 0 ? -PagerNative.Eexist
                : -PagerNative.Efault;
        }
        return count;
    }

    internal void AddUnmarked(long page)
    {
        if (isOn)
            _unmarked.Add(page);
    }

    /// <summary>The change may have come before or after a page left, so both of its places are kept.</summary>
    internal void Follow(MappingChange change)
    {
        for (int i = _unmarked.Count - 1; i >= 0 && change.Kind == ChangeKind.Remap; i--)
            if (change.Empties(_unmarked[i], 1) && !_unmarked.Contains(_unmarked[i] - change.First + change.To))
                _unmarked.Add(_unmarked[i] - change.First + change.To);
    }

    /// <summary>Marks those pages, until the mappings change again. The table must be up to date.</summary>
    internal void MarkUnmarked()
    {
        for (int most = int.MaxValue; HasUnmarked; )
        {
            long last = _unmarked[^1];
            int count = 1;
            bool isRemote = IsRemote(last);
            while (
                isRemote
                && count < Math.Min(most, _unmarked.Count)
                && _unmarked[^(count + 1)] == last - count
                && IsRemote(last - count)
            )
                count++;
            int error = isRemote ? Protect(last + 1 - count, count, true) : 0;
            if (error is -PagerNative.Eagain or -PagerNative.Enomem)
                return;
            // A part of the run may have been replaced.
            if (error != 0 && count > 1)
                most = 1;
            else
                _unmarked.RemoveRange(_unmarked.Count - count, count);
        }
    }

    /// <summary>Forgets the remote pages that have lost their markers. False: the mappings are changing.</summary>
    internal bool TryDropDiscarded()
    {
        Span<ulong> buffer = stackalloc ulong[PageTable.LeafPages];
        for (
            long leaf = isOn && table.Used > table.Local ? table.NextLeaf(0) : -1;
            leaf >= 0;
            leaf = table.NextLeaf(leaf + 1)
        )
        {
            long first = leaf << PageTable.LeafShift;
            Span<ulong> entries = Read(first, buffer);
            bool isCertain = false;
            for (int i = 0; i < entries.Length; i++)
            {
                if ((entries[i] & PresentOrSwapped) != 0 || !IsRemote(first + i))
                    continue;
                if (!isCertain && faults.HasUnreadChange())
                    return false;
                (isCertain, table[first + i]) = (true, default);
            }
        }
        return true;
    }

    /// <summary>Marks what a child has inherited in a mapping, before it runs, and protects its local pages.</summary>
    internal bool TryMarkInherited(Mapping mapping)
    {
        long page = isOn ? table.NextUsed(mapping.First, mapping.End) : mapping.End;
        for (long end; page < mapping.End; page = table.NextUsed(end, mapping.End))
        {
            long first = Math.Max(page & -PageTable.LeafPages, mapping.First);
            end = Math.Min((page | (PageTable.LeafPages - 1)) + 1, mapping.End);
            if (Protect(first, end - first, true) != 0)
                return false;
        }
        return true;
    }

    /// <summary>As <see cref="IProcessMemory.Unprotect"/>, for at most a leaf. The markers stay.</summary>
    internal int Unprotect(long first, int count)
    {
        int remote = 0;
        while (isOn && remote < count && !IsRemote(first + remote))
            remote++;
        if (!isOn || remote == count)
            return Protect(first, count, false);
        Span<ulong> entries = stackalloc ulong[count];
        entries[Read(first, entries).Length..].Fill(WriteProtected);
        for (int start = 0, end; start < count; start = end + 1)
        {
            ulong found = 0;
            // A child has the pages that its parent fetched during the fork.
            for (end = start; end < count && ((entries[end] & Present) != 0 || !IsRemote(first + end)); end++)
                found |= entries[end];
            if ((found & WriteProtected) != 0 && Protect(first + start, end - start, false) is not 0 and var error)
                return error;
        }
        faults.WakeRange(AddressOf(first), (long)count << Layout.PageShift);
        return 0;
    }

    /// <summary>As <see cref="Userfaultfd.PoisonPages"/>, which replaces no marker by itself.</summary>
    internal long Poison(long page)
    {
        long result = isOn ? faults.ProtectPages(AddressOf(page), Layout.PageSize, on: false, wakes: false) : 0;
        if (result == 0 && (result = faults.PoisonPages(AddressOf(page), Layout.PageSize)) < 0)
            AddUnmarked(page);
        return result;
    }

    private bool IsRemote(long page) => table[page].AtRest().Place == PagePlace.Remote;

    private int Protect(long page, long count, bool on) =>
        faults.ProtectPages(AddressOf(page), count << Layout.PageShift, on);

    private Span<ulong> Read(long page, Span<ulong> entries) => PageMapBits.Read(pageMap, page, entries);

    private static nint AddressOf(long page) => (nint)(page << Layout.PageShift);
}
