using Rum.Core;
using Rum.Pager.Paging;

namespace Rum.Pager.Jobs;

/// <summary>
/// Chooses the pages that leave, and files what the mover has taken away. A clock sweeps all address spaces of the job:
/// it takes a life from each resident page that it passes, and evicts those that have none left. Neighbours that came
/// together thus leave together, into adjacent slots. What scans have left behind goes first.
/// </summary>
internal sealed unsafe class ClockEvictor(
    List<JobProcess> processes,
    JobBudget budget,
    ScanTrail trail,
    SlotTable slots,
    SlotWriter writer,
    PageHash hash,
    PagerCounts counts
)
{
    // Bounds the time that faults wait for one step of the clock.
    private const int LookAtMost = 16_384;
    private const int RunPagesMax = 64;
    private const int KeptLives = 3;

    // Scans may not have used so many of their latest pages yet.
    private const int TrailPagesKept = 4096,
        TrailCachePart = 8;

    // The clock keeps a share of the evictions, so that the pages of a past phase leave in the end.
    private const int TrailPagesPerSwept = 15,
        TrailCreditMax = 32_768;

    private int _process;
    private long _page;
    private int _moving;
    private long _keptSinceEviction;
    private int _trailCredit;

    /// <summary>Whether a mover is at work.</summary>
    internal bool IsMoving => _moving > 0;

    /// <summary>Whether pages are pinned or locked wherever the clock looks.</summary>
    internal bool IsStuck => _keptSinceEviction > Math.Min(budget.Local, 4096);

    private int BatchPages => (int)Math.Clamp(budget.Size / 32, 4, ControlHeader.BatchPagesMax);

    /// <summary>Whether there is too little room for the faults to come.</summary>
    internal bool IsDue => budget.Room + _moving < 3 * BatchPages;

    /// <summary>Begins a batch if it can. Returns whether the clock has advanced.</summary>
    internal bool TryBegin()
    {
        // Every page may turn out to be dirty.
        int wanted = Math.Min(BatchPages, slots.Free - _moving);
        if (wanted <= 0 || writer.Unused - _moving < wanted)
            return false;
        long kept = Math.Min(budget.Size / TrailCachePart, TrailPagesKept);
        if (_trailCredit > 0 && trail.OldestBehind(kept) is { IsSlow: false, IsForking: false } scanner)
            return scanner.BatchPages == 0 && FollowTrail(scanner, wanted, kept);
        for (int turns = processes.Count; turns >= 0; turns--)
        {
            if (_process >= processes.Count)
                (_process, _page) = (0, 0);
            if (processes.Count == 0)
                return false;
            JobProcess process = processes[_process];
            // A batch takes a moment. Passing the process by would put all the pressure on the others.
            if (process.BatchPages > 0 && !process.IsSlow)
                return false;
            if (process is { BatchPages: 0, IsForking: false } && Advance(process, wanted))
                return true;
            (_process, _page) = (_process + 1, 0);
        }
        return false;
    }

    /// <summary>Files the pages of a process's batch if the mover has finished it.</summary>
    internal bool TryFinish(JobProcess process, long nowNs)
    {
        if (process.BatchPages == 0 || process.Control.Batch is not (BatchState.Moved or BatchState.Dropped))
            return false;
        Span<ulong> hashes = stackalloc ulong[ControlHeader.BatchPagesMax];
        Span<bool> dirty = stackalloc bool[ControlHeader.BatchPagesMax];
        for (int i = 0; i < process.BatchPages; i++)
            dirty[i] = !TrySettle(process, i, out hashes[i]);
        for (int i = 0, count; i < process.BatchPages; i += count)
        {
            count = 1;
            if (!dirty[i])
                continue;
            while (count < RunPagesMax && i + count < process.BatchPages && dirty[i + count])
                count++;
            int first = slots.Take(count, out count);
            for (int k = 0; k < count; k++)
                WriteBack(process, i + k, first + k, hashes[i + k], nowNs);
        }
        process.Control.EndBatch();
        Forget(process);
        return true;
    }

    /// <summary>A process's batch is over, or will never be.</summary>
    internal void Forget(JobProcess process)
    {
        _moving -= process.BatchPages;
        process.BatchPages = 0;
        process.IsSlow = false;
    }

    /// <summary>Called now and then: the clock no longer waits for a batch that is under way.</summary>
    internal void Check()
    {
        foreach (JobProcess process in processes)
            process.IsSlow = process.BatchPages > 0;
    }

    /// <summary>Faults were let through, so the clock gets another try.</summary>
    internal void Unstick() => _keptSinceEviction = 0;

    // False: the clock is at the end of this process.
    private bool Advance(JobProcess process, int wanted)
    {
        PageTable table = process.Table;
        int count = 0,
            looked = 0;
        for (; count < wanted && looked < LookAtMost; looked++, _page++)
        {
            PageEntry entry = table[_page];
            if (!entry.IsLocal)
            {
                long next = table.NextLocal(_page, long.MaxValue);
                if (next == long.MaxValue)
                    break;
                entry = table[_page = next];
            }
            table[_page] = entry.Lives > 0 ? entry.WithLives(entry.Lives - 1) : entry.At(PagePlace.Moving);
            if (entry.Lives == 0)
                process.Batch[count++] = _page;
        }
        _trailCredit = Math.Min(_trailCredit + count * TrailPagesPerSwept, TrailCreditMax);
        Begin(process, count);
        return looked > 0;
    }

    private bool FollowTrail(JobProcess process, int wanted, long kept)
    {
        int count = 0;
        while (count <= Math.Max(wanted - SlotReader.WindowPagesMax, 0) && trail.OldestBehind(kept) == process)
        {
            PageWindow window = trail.Take();
            for (long page = window.First; page < window.First + window.Count && count < wanted; page++)
            {
                if (process.Table[page] is not { Place: PagePlace.Resident, Lives: 0 } entry)
                    continue;
                process.Table[page] = entry.At(PagePlace.Moving);
                process.Batch[count++] = page;
            }
        }
        _trailCredit -= count;
        Begin(process, count);
        return true;
    }

    private void Begin(JobProcess process, int count)
    {
        if (count == 0)
            return;
        process.BatchPages = count;
        _moving += count;
        process.Control.MarkEvicted();
        process.Control.BeginBatch(process.Batch.AsSpan(0, count));
    }

    // False: the page has changed, and needs a slot.
    private bool TrySettle(JobProcess process, int index, out ulong pageHash)
    {
        long page = process.Batch[index];
        PageEntry entry = process.Table[page];
        PageOutcome outcome = process.Control.OutcomeOf(index);
        pageHash = 0;
        if (entry.Place != PagePlace.Moving)
            return true;
        if (outcome is not (PageOutcome.Missing or PageOutcome.Moved or PageOutcome.Copied))
        {
            _keptSinceEviction += outcome == PageOutcome.Busy ? 0 : 1;
            process.Table[page] = entry.At(PagePlace.Resident).WithLives(outcome == PageOutcome.Busy ? 0 : KeptLives);
            return true;
        }
        _keptSinceEviction = 0;
        counts.Evictions++;
        budget.Give(1);
        byte* image = process.Control.ImageOf(index);
        pageHash = hash.Of(image);
        if (outcome == PageOutcome.Missing || pageHash == hash.OfZeros && IsZero(image))
        {
            process.Table.Clear(page, page + 1);
            return true;
        }
        if (entry.Slot == PageEntry.NoSlot || slots.HashOf(entry.Slot) != pageHash)
            return false;
        process.Table[page] = PageEntry.Remote(entry.Slot);
        return true;
    }

    private void WriteBack(JobProcess process, int index, int slot, ulong pageHash, long nowNs)
    {
        long page = process.Batch[index];
        PageEntry entry = process.Table[page];
        slots.Release(entry.Slot);
        slots.HashOf(slot) = pageHash;
        process.Table[page] = PageEntry.Remote(slot);
        writer.Add(slot, process.Control.ImageOf(index), nowNs);
        counts.WriteBacks++;
    }

    private static bool IsZero(byte* image) =>
        !new ReadOnlySpan<byte>(image, Layout.PageSize).ContainsAnyExcept((byte)0);
}
