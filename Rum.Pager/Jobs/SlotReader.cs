using System.Numerics;
using System.Runtime.InteropServices;
using Rum.Core;
using Rum.FastPath.Client;
using Rum.FastPath.Linux;
using Rum.Pager.Linux;
using Rum.Pager.Paging;

namespace Rum.Pager.Jobs;

/// <summary>Fetches the remote pages of a window of addresses, and installs them when all have arrived.</summary>
internal sealed unsafe class SlotReader
{
    internal const int WindowPagesMax = 64;

    private const int LargeFetches = 8,
        SmallFetches = 56,
        SmallPages = 4;

    private readonly IPageChannel _channel;
    private readonly SegmentHandle _segment;
    private readonly SlotTable _slots;
    private readonly SlotWriter _writer;
    private readonly JobBudget _budget;
    private readonly JobCounts _counts;
    private readonly Fetch[] _fetches = new Fetch[LargeFetches + SmallFetches];
    private int _lent;

    // A bit for each fetch: those in use, and those of them that Advance has to look at.
    private ulong _busy;
    private ulong _due;

    internal SlotReader(
        IPageChannel channel,
        SegmentHandle segment,
        SlotTable slots,
        SlotWriter writer,
        JobBudget budget,
        JobCounts counts
    )
    {
        (_channel, _segment, _slots, _writer, _budget, _counts) = (channel, segment, slots, writer, budget, counts);
        for (int i = 0; i < _fetches.Length; i++)
            _fetches[i] = new Fetch(i < LargeFetches ? WindowPagesMax : SmallPages);
    }

    /// <summary>A thread waits for a page that will never come.</summary>
    internal event Action<PageTrouble>? GaveUp;

    /// <summary>Where some faults are noted; null: nowhere.</summary>
    internal FaultSamples? Samples { get; init; }

    /// <summary>After this long a fault is given up; 0: never.</summary>
    internal long TimeoutNs { get; init; }

    internal int Count => BitOperations.PopCount(_busy);

    /// <summary>Whether <see cref="Advance"/> has to be called again even if no answer comes.</summary>
    internal bool HasDue => _due != 0;

    /// <summary>The largest window that <see cref="Begin"/> can take now.</summary>
    internal int WindowPages =>
        (byte)_busy != byte.MaxValue ? WindowPagesMax
        : _busy != ulong.MaxValue ? SmallPages
        : 0;

    /// <summary>
    /// Fetches those pages of a window that are remote. <paramref name="wanted"/>: a thread's page, or -1.
    /// </summary>
    internal void Begin(JobProcess process, PageWindow window, long wanted, long sinceNs)
    {
        (long first, int count, int lives) = window;
        ulong small = ~_busy >> LargeFetches << LargeFetches;
        int index = BitOperations.TrailingZeroCount(count <= SmallPages && small != 0 ? small : ~_busy);
        Fetch fetch = _fetches[index];
        fetch.Reset(process, first, wanted, sinceNs);
        for (int i = 0; i < count; i++)
        {
            PageEntry entry = process.Table[first + i];
            if (entry.Place != PagePlace.Remote)
                continue;
            process.Table[first + i] = entry.At(PagePlace.Loading).WithLives(lives);
            _slots.Share(fetch.Slots[i] = entry.Slot);
            fetch.Pages |= 1UL << i;
            byte* image = _writer.ImageOf(entry.Slot);
            if (image == null)
                fetch.Unasked |= 1UL << i;
            else
                PageInstaller.Copy(fetch.ImageOf(i), image);
            _counts.Pages.Rescues += image == null ? 0 : 1;
        }
        int pages = BitOperations.PopCount(fetch.Pages);
        _budget.BeginLoad(pages);
        _counts.Pages.Prefetched += wanted < 0 ? pages : pages - 1;
        _busy |= 1UL << index;
        _due |= 1UL << index;
    }

    internal void Complete(in PageCompletion completion, long nowNs)
    {
        int index = (int)(completion.Cookie >> 8),
            head = (byte)completion.Cookie;
        Fetch fetch = _fetches[index];
        int i = head + (int)(completion.Page - fetch.Slots[head]);
        fetch.Asked &= ~(1UL << i);
        if (completion.Status == PageStatus.Ok)
        {
            _counts.Pages.Fetched++;
            _counts.Pages.Copied += completion.Image == fetch.ImageOf(i) ? 0 : 1;
            if (completion.Image != fetch.ImageOf(i))
                PageInstaller.Copy(fetch.ImageOf(i), completion.Image);
        }
        else
        {
            // No slot is written as zeros, so that answer too means that the page is lost.
            fetch.Status = completion.Status == PageStatus.Zero ? PageStatus.Lost : completion.Status;
            if (fetch.Status == PageStatus.Lost || Refusals.IsGone(fetch.Status))
                fetch.Failed |= 1UL << i;
            else
                (fetch.Unasked, fetch.RetryNs) = (
                    fetch.Unasked | 1UL << i,
                    nowNs + Refusals.RetryDelayNs(fetch.Status)
                );
        }
        if (fetch.Asked == 0)
            _due |= 1UL << index;
        if (completion.Lent)
            _channel.Lend(completion.Image);
    }

    /// <summary>
    /// Asks for what is not asked for yet, and installs what is complete. Returns whether any fetch ended.
    /// </summary>
    internal bool Advance(long nowNs)
    {
        for (; _lent < _channel.LandingBuffers; _lent++)
            _channel.Lend((byte*)NativeMemory.AlignedAlloc(Layout.PageSize, Layout.PageSize));
        ulong before = _busy;
        for (ulong left = _due; left != 0; left &= left - 1)
        {
            int index = BitOperations.TrailingZeroCount(left);
            Fetch fetch = _fetches[index];
            if (fetch.Process!.IsGone)
                fetch.Unasked = 0;
            if (fetch.Unasked != 0 && nowNs >= fetch.RetryNs)
                Ask(fetch, index);
            if (fetch.Unasked != 0 || fetch.Asked == 0 && !TryEnd(fetch))
                continue;
            _due &= ~(1UL << index);
            if (fetch.Asked == 0)
                _busy &= ~(1UL << index);
        }
        return _busy != before;
    }

    /// <summary>Gives up the faults that have timed out, and returns the fetch that has waited longest.</summary>
    internal PageTrouble? Check(long nowNs)
    {
        Fetch? oldest = null;
        for (ulong left = _busy; left != 0; left &= left - 1)
        {
            int index = BitOperations.TrailingZeroCount(left);
            Fetch fetch = _fetches[index];
            if (TimeoutNs > 0 && nowNs - fetch.SinceNs > TimeoutNs && !fetch.Process!.IsGone)
                for (ulong pages = fetch.Asked | fetch.Unasked; pages != 0; pages &= pages - 1)
                    Abandon(fetch, BitOperations.TrailingZeroCount(pages), failed: true);
            if (oldest is null || fetch.SinceNs < oldest.SinceNs)
                oldest = fetch;
        }
        return oldest is null ? null : TroubleOf(oldest, BitOperations.TrailingZeroCount(oldest.Pages), nowNs);
    }

    private void Ask(Fetch fetch, int index)
    {
        while (fetch.Unasked != 0)
        {
            int i = BitOperations.TrailingZeroCount(fetch.Unasked),
                slot = fetch.Slots[i],
                count = 1;
            while (
                i + count < WindowPagesMax
                && (fetch.Unasked >> (i + count) & 1) != 0
                && fetch.Slots[i + count] == slot + count
                && (slot + count) % Layout.PagesPerExtent != 0
            )
                count++;
            ulong cookie = (ulong)(index << 8 | i),
                bits = ulong.MaxValue >> (WindowPagesMax - count) << i;
            bool taken =
                fetch.Wanted >= 0
                    ? _channel.TryReadOnDemand(_segment, slot, count, cookie, fetch.ImageOf(i))
                    : _channel.TryRead(_segment, slot, count, cookie, fetch.ImageOf(i));
            if (!taken)
                return;
            fetch.Unasked &= ~bits;
            fetch.Asked |= bits;
        }
    }

    private bool TryEnd(Fetch fetch)
    {
        if (!fetch.Process!.IsGone && !TryInstall(fetch))
            return false;
        for (ulong left = fetch.Pages; left != 0; left &= left - 1)
            _slots.Release(fetch.Slots[BitOperations.TrailingZeroCount(left)]);
        _budget.EndLoad(BitOperations.PopCount(fetch.Pages));
        fetch.Process = null;
        if (fetch.Wanted < 0)
            return true;
        long nowNs = MonotonicClock.NowNs;
        _counts.Resolved(fetch.SinceNs, nowNs);
        Samples?.Add(_segment, fetch.Slots[fetch.Wanted - fetch.First], fetch.SinceNs, nowNs);
        return true;
    }

    // False: the mappings are changing, and the kernel installs nothing until the pager has read how.
    private bool TryInstall(Fetch fetch)
    {
        JobProcess process = fetch.Process!;
        for (int most = WindowPagesMax; (fetch.Pages & ~fetch.Done) is not 0 and var left; )
        {
            int i = BitOperations.TrailingZeroCount(left),
                count = 0;
            while (count < most && i + count < WindowPagesMax && IsReady(fetch, i + count))
                count++;
            long bytes =
                count == 0
                    ? 0
                    : process.Faults.CopyPages(fetch.AddressOf(i), fetch.ImageOf(i), (long)count << Layout.PageShift);
            if (bytes == -PagerNative.Eagain || bytes == -PagerNative.Enomem)
                return false;
            if (bytes == -PagerNative.Enoent && count > 1)
                most = 1; // The window spans two mappings.
            else if (bytes <= 0)
                Abandon(fetch, i, failed: (fetch.Failed >> i & 1) != 0, present: bytes == -PagerNative.Eexist);
            for (; bytes > 0; bytes -= Layout.PageSize)
                Installed(fetch, i++);
        }
        return true;
    }

    private static bool IsReady(Fetch fetch, int i) =>
        ((fetch.Pages & ~fetch.Done & ~fetch.Failed) >> i & 1) != 0 && IsStillWanted(fetch, i);

    // The program may have unmapped, moved or discarded the page meanwhile.
    private static bool IsStillWanted(Fetch fetch, int i) =>
        fetch.Process!.Table[fetch.First + i] is { Place: PagePlace.Loading } entry && entry.Slot == fetch.Slots[i];

    private static void Installed(Fetch fetch, int i)
    {
        PageTable table = fetch.Process!.Table;
        PageEntry entry = table[fetch.First + i];
        table[fetch.First + i] = PageEntry.Resident(entry.Slot, entry.Lives);
        fetch.Done |= 1UL << i;
    }

    // Whoever waits for the page faults again. If that was this fetch's own fault, and it failed, the thread gets
    // SIGBUS.
    private void Abandon(Fetch fetch, int i, bool failed, bool present = false)
    {
        if ((fetch.Done >> i & 1) != 0)
            return;
        JobProcess process = fetch.Process!;
        long page = fetch.First + i;
        if (present)
            Installed(fetch, i);
        else if (IsStillWanted(fetch, i))
        {
            process.Table[page] = process.Table[page].AtRest();
            if (failed && page == fetch.Wanted)
            {
                GaveUp?.Invoke(TroubleOf(fetch, i, MonotonicClock.NowNs));
                process.Poison(page);
            }
        }
        fetch.Done |= 1UL << i;
        process.Faults.WakeRange(fetch.AddressOf(i), Layout.PageSize);
    }

    private PageTrouble TroubleOf(Fetch fetch, int i, long nowNs) =>
        new(
            _segment,
            fetch.Slots[i % fetch.Slots.Length],
            false,
            Refusals.StatusOf(fetch.Status),
            nowNs - fetch.SinceNs
        );

    /// <summary>One window. Each mask has a bit for each of its pages.</summary>
    private sealed class Fetch(int pages)
    {
        private readonly byte* _images = (byte*)
            NativeMemory.AlignedAlloc((nuint)(pages << Layout.PageShift), Layout.PageSize);

        internal int[] Slots { get; } = new int[pages];

        internal JobProcess? Process { get; set; }

        internal long First { get; private set; }

        internal long Wanted { get; private set; }

        internal long SinceNs { get; private set; }

        internal long RetryNs { get; set; }

        internal PageStatus Status { get; set; }

        /// <summary>The pages that it fetches; it holds a reference to the slot of each.</summary>
        internal ulong Pages { get; set; }

        internal ulong Unasked { get; set; }

        internal ulong Asked { get; set; }

        internal ulong Failed { get; set; }

        /// <summary>Installed or abandoned.</summary>
        internal ulong Done { get; set; }

        internal void Reset(JobProcess process, long first, long wanted, long sinceNs)
        {
            (Process, First, Wanted, SinceNs, RetryNs, Status) = (process, first, wanted, sinceNs, 0, PageStatus.Ok);
            Pages = Unasked = Asked = Failed = Done = 0;
        }

        internal byte* ImageOf(int i) => _images + (i << Layout.PageShift);

        internal nint AddressOf(int i) => (nint)((First + i) << Layout.PageShift);
    }
}
