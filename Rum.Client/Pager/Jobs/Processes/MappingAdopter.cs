using Rum.Core;
using Rum.FastPath.Linux;
using Rum.Pager.Linux;
using Rum.Pager.Paging;
using static Rum.Pager.Linux.PageMapBits;

namespace Rum.Pager.Jobs;

/// <summary>
/// Registers the mappings that a process has not registered itself: those from before it was watched, those made by
/// direct system calls, and all that a child inherits.
/// </summary>
/// <param name="readEvents">Lets a process finish a change of its mappings.</param>
internal sealed class MappingAdopter(Action<JobProcess> readEvents)
{
    // The page map of a larger mapping is read only if smaps has counted a page in it.
    private const long SmallPages = 1L << (30 - Layout.PageShift);
    private const int ProtectTriesMax = 10_000,
        ProtectsAtOnce = 256;

    private readonly MappingList _list = new();
    private readonly ulong[] _pageMap = new ulong[8192];

    /// <summary>Registers the mappings that are new, and enters their pages. The mover must be idle.</summary>
    internal void Search(JobProcess process)
    {
        process.Control.MarkWatched();
        (process.IsWatched, process.NeedsSearch) = (true, false);
        foreach (Mapping mapping in _list.Read(process.Smaps, process.Unpaged))
        {
            if (mapping.IsRegistered || !IsPaged(process, mapping) || !TryRegister(process, mapping))
                continue;
            if (mapping.HasPages || mapping.End - mapping.First <= SmallPages)
                EnterPages(process, mapping);
        }
        process.UnpagedPages = process.AnonymousPages - process.Table.Local;
    }

    /// <summary>
    /// Registers the mappings of a watched process's child, and drops from its table what it has not inherited. False:
    /// it would read zeros in place of some pages.
    /// </summary>
    internal bool TryInherit(JobProcess child)
    {
        child.Control.MarkWatched();
        child.Control.MarkEvicted();
        child.IsWatched = true;
        long end = 0;
        foreach (Mapping mapping in _list.Read(child.Smaps, child.Unpaged, child.Control.Smaps))
        {
            child.Table.Clear(end, mapping.IsWipedOnFork ? mapping.End : mapping.First);
            end = mapping.End;
            bool used = child.Table.NextUsed(mapping.First, end) < end;
            if (!used && !IsPaged(child, mapping))
                continue;
            if (!(TryRegister(child, mapping) && child.Markers.TryMarkInherited(mapping)) && used)
                return false;
        }
        child.Table.Clear(end, long.MaxValue);
        child.UnpagedPages = child.AnonymousPages - child.Table.Local;
        child.UnprotectedFrom = child.Markers.IsOn ? null : 0;
        return end > 0;
    }

    /// <summary>
    /// After a fork, a store makes the kernel copy the page, which takes memory. Write protection lets the pager make
    /// room first. Each call protects a part, so that faults go on. The mover must be idle.
    /// </summary>
    internal void ProtectShared(JobProcess process)
    {
        PageTable table = process.Table;
        long page = table.NextLocal(process.UnprotectedFrom!.Value, long.MaxValue);
        for (int left = ProtectsAtOnce; left > 0 && page < long.MaxValue; left--)
        {
            long end = (page | (PageTable.LeafPages - 1)) + 1;
            // The rest of the 2 MiB may belong to other mappings, or have pages that must not get their markers back.
            if (process.Markers.IsOn || !Protect(process, page, end))
            {
                long last = page;
                while (last + 1 < end && table[last + 1].IsLocal)
                    last++;
                Protect(process, page, end = last + 1);
            }
            page = table.NextLocal(end, long.MaxValue);
        }
        process.UnprotectedFrom = page < long.MaxValue ? page : null;
    }

    private static bool IsPaged(JobProcess process, Mapping mapping) =>
        !mapping.StaysLocal && (mapping.IsMarked || !process.Flags.HasFlag(JoinFlags.MarkedOnly));

    private static bool TryRegister(JobProcess process, Mapping mapping) =>
        process.Faults.RegisterRange(
            (nint)(mapping.First << Layout.PageShift),
            (mapping.End - mapping.First) << Layout.PageShift,
            writeProtect: true
        ) == 0;

    private void EnterPages(JobProcess process, Mapping mapping)
    {
        for (long first = mapping.First, end; first < mapping.End; first = end)
        {
            end = Math.Min((first | (_pageMap.Length - 1L)) + 1, mapping.End);
            for (int tries = 0; tries < ProtectTriesMax && !TryEnterPages(process, first, end); tries++)
                AwaitChange(process);
        }
    }

    // The protection changes only in a registered mapping, whatever the program has mapped here meanwhile.
    private bool TryEnterPages(JobProcess process, long first, long end)
    {
        if (process.IsChanging)
            return false;
        Span<ulong> entries = Read(process.PageMap, first, _pageMap.AsSpan(0, (int)(end - first)));
        for (int start = 0, stop; start < entries.Length; start = stop + 1)
        {
            stop = start;
            while (stop < entries.Length && IsNew(entries[stop], process.Table[first + stop]))
                stop++;
            if (stop == start)
                continue;
            int error = SetProtection(process, first + start, first + stop, process.Space.HasRelatives);
            if (error == -PagerNative.Eagain)
                return false;
            for (long page = first + start; error == 0 && page < first + stop; page++)
            {
                process.Table[page] = default;
                process.Table[page] = PageEntry.New;
            }
        }
        return true;
    }

    // The table may still have a remote page of a mapping that was replaced without an event.
    private static bool IsNew(ulong bits, PageEntry entry) =>
        (bits & Present) != 0
            ? entry.Place is PagePlace.None or PagePlace.Remote
            : (bits & (Swapped | Guard | WriteProtected)) == Swapped && entry == default;

    private bool Protect(JobProcess process, long first, long end)
    {
        for (int tries = 0; tries < ProtectTriesMax; tries++)
        {
            int error = SetProtection(process, first, end, true);
            if (error != -PagerNative.Eagain)
                return error == 0;
            AwaitChange(process);
        }
        return false;
    }

    private void AwaitChange(JobProcess process)
    {
        readEvents(process);
        _ = Scheduling.sched_yield();
    }

    private static int SetProtection(JobProcess process, long first, long end, bool on) =>
        process.Faults.ProtectPages((nint)(first << Layout.PageShift), (end - first) << Layout.PageShift, on);
}
