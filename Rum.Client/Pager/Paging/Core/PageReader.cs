using System.Numerics;
using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

/// <summary>Fetches remote pages of a block, and installs them when all have arrived.</summary>
internal sealed unsafe partial class PageReader(
    EvictionPolicy policy,
    Backing backing,
    CacheRoom room,
    FetchLimits limits,
    PageWriter writer,
    ProbeImages probes,
    PagerCounts counts,
    long goneTimeoutNs
)
{
    private const int SmallPages = 8;

    // Waiting for so many pages costs less than a request and an install of its own for the one that faulted.
    private const int WaitedPagesMax = 4;

    // A page that is waited for is installed without the others when their answers have paused for so long. On
    // a busy machine, shorter pauses are usual without any loss.
    private const long GapNs = 2_000_000;

    private readonly FetchTable _fetches = new();

    internal IPageChannel? Channel { get; set; }

    /// <summary>Fetches that are under way and not held.</summary>
    internal int Count => _fetches.Used - _fetches.Held;

    /// <summary>Pages that a fault or a pin waits for.</summary>
    internal int Waiting { get; private set; }

    /// <summary>Whether <see cref="Advance"/> has to be called again even if no answer comes.</summary>
    internal bool HasDue => _fetches.Due.Count > 0;

    /// <summary>When the first of their pauses ends.</summary>
    internal long NextNs { get; private set; } = long.MaxValue;

    /// <summary>The most pages that a fault can fetch now.</summary>
    internal int PagesMax =>
        _fetches.Used == FetchTable.Capacity ? 0 : Math.Clamp(limits.Loading - room.Loading, 1, PageBlock.Pages);

    /// <summary>Whether a fetch that no fault waits for would leave enough fetches to faults.</summary>
    internal bool HasSpareFetch => _fetches.Used < FetchTable.Capacity * 3 / 4;

    /// <summary>The most pages that can be fetched ahead now. Some requests are left to faults.</summary>
    internal int AheadPagesMax =>
        !HasSpareFetch || Channel is { } channel && channel.Outstanding >= channel.Capacity - channel.Capacity / 8 - 1
            ? 0
            : Math.Clamp(limits.Ahead - room.Loading, 0, PageBlock.Pages);

    /// <summary>Brings pages that have room, all remote or all new. A fault waits for those in the mask.</summary>
    /// <param name="leads">The program can go on with that page alone, so it does not wait for many others.</param>
    internal int Begin(AddressSpace space, PageSet pages, ulong touched = 0, long sinceNs = 0, bool leads = false)
    {
        int index = _fetches.Take(space, pages),
            left = pages.Count,
            frame = 0,
            frames = 0;
        ref BlockFetch fetch = ref _fetches[index];
        fetch.IsBlank = space.Table[pages.First + BitOperations.TrailingZeroCount(pages.Bits)] == default;
        foreach (long page in pages)
        {
            if (frames == 0)
                frame = room.TakeFrames(left, out frames);
            int slot = fetch.IsBlank ? PageEntry.NoSlot : backing.Open(space, page);
            space.Table[page] = space.Table[page].WithSlot(slot).Loading(index);
            backing.Share(slot);
            byte* image = fetch.IsBlank ? null : LocalImageOf(slot, isAlone: pages.Count == 1);
            if (image != null)
                CacheRoom.Copy(room.AddressOf(frame), image);
            else if (!fetch.IsBlank)
                fetch.Unasked |= 1UL << (int)page;
            counts.Rescues += image == null ? 0 : 1;
            fetch.At[(int)(page - pages.First)] = (slot, frame, 0);
            (frame, frames, left) = (frame + 1, frames - 1, left - 1);
        }

        room.Loading += pages.Count;
        Want(ref fetch, touched, touched, sinceNs);
        if (leads && touched != 0 && pages.Count > WaitedPagesMax)
        {
            Ask(ref fetch, index, fetch.Lead = touched);
            Channel!.Submit();
        }

        Ask(ref fetch, index);
        if (fetch.Asked != fetch.Pending)
            _fetches.MakeDue(index);
        return index;
    }

    /// <summary>Fetches a page, but installs it only when it has faulted.</summary>
    internal void Hold(AddressSpace space, long page) => _fetches.Hold(Begin(space, PageSet.Of(page)), limits.Markers);

    /// <summary>A fault or a pin waits for a page that is loading. Returns whether it was held.</summary>
    internal bool Want(AddressSpace space, long page, bool touches, long sinceNs)
    {
        int index = space.Table[page].Fetch;
        ulong bit = PageSet.Of(page).Bits;
        Want(ref _fetches[index], bit, touches ? bit : 0, sinceNs);
        if ((_fetches[index].Answered & bit) != 0)
            _fetches.MakeDue(index);
        return _fetches.Release(index);
    }

    /// <summary>A single page that landed in a lent frame stays there, and its own frame is lent instead.</summary>
    internal void Complete(ref PageCompletion completion, long nowNs)
    {
        int index = (ushort)(completion.Cookie >> 8),
            head = (byte)completion.Cookie;
        ref BlockFetch fetch = ref _fetches[index];
        int i = head + (byte)(completion.Page - (byte)(completion.Cookie >> 24));
        if ((int)(completion.Cookie >> 32) != fetch.Use || (fetch.Asked >> i & 1) == 0)
            return;
        (fetch.Asked, fetch.AnsweredNs) = (fetch.Asked & ~(1UL << i), nowNs);
        if (fetch.Asked == 0 || (fetch.Wanted >> i & 1) != 0)
            _fetches.MakeDue(index);
        byte* own = room.AddressOf(fetch.At[i].Frame);
        PageStatus status = backing.Read(fetch.At[i].Slot, completion.Status, completion.Image);
        counts.Fetched += status == PageStatus.Ok ? 1 : 0;
        if (status == PageStatus.Zero)
        {
            new Span<byte>(own, Layout.PageSize).Clear();
            fetch.Zeros |= 1UL << i;
        }
        else if (status != PageStatus.Ok)
            Refused(index, i, status, nowNs);
        else if (completion.Lent && BitOperations.IsPow2(fetch.Pages))
        {
            fetch.At[i].Frame = room.FrameOf(completion.Image);
            completion.Image = own;
        }
        else if (completion.Image != own)
        {
            counts.Copied++;
            CacheRoom.Copy(own, completion.Image);
        }
    }

    /// <summary>Asks for what is not asked for yet, and installs what is complete. Returns whether it did.</summary>
    internal bool Advance(long nowNs)
    {
        NextNs = long.MaxValue;
        List<int> due = _fetches.Due;
        bool advanced = false;
        // Small fetches come first, and a fault's guesses before its page: its thread may take the pager's CPU.
        for (int at = due.Count - 1; at >= 0; at--)
            if (IsSmall(due[at]))
                advanced |= TryAdvance(at, nowNs);
        for (int at = 0; at < due.Count; )
            if (!IsSmall(due[at]) && TryAdvance(at, nowNs))
                advanced = true;
            else
                at++;
        return advanced;
    }

    // | 62..32 use | 31..24 low bits of the request's first page in its segment | 23..8 fetch | 7..0 its offset |
    private static ulong CookieOf(in BlockFetch fetch, int index, int head, long page) =>
        (ulong)fetch.Use << 32 | (uint)((byte)page << 24 | index << 8 | head);

    // Pages that come together wait for a silo anyway.
    private byte* LocalImageOf(int slot, bool isAlone)
    {
        byte* kept = isAlone ? probes.Take(backing[slot].Hash) : null;
        return kept != null ? kept : writer.ImageOf(slot);
    }

    private bool IsSmall(int index) => BitOperations.PopCount(_fetches[index].Pages) <= SmallPages;

    private void Want(ref BlockFetch fetch, ulong wanted, ulong touched, long sinceNs)
    {
        fetch.SinceNs = fetch.Wanted == 0 ? sinceNs : fetch.SinceNs;
        Waiting += BitOperations.PopCount(wanted & ~fetch.Wanted);
        (fetch.Wanted, fetch.Touched) = (fetch.Wanted | wanted, fetch.Touched | touched);
    }

    private bool TryAdvance(int position, long nowNs)
    {
        int index = _fetches.Due[position];
        ref BlockFetch fetch = ref _fetches[index];
        if (nowNs >= fetch.RetryNs)
            Ask(ref fetch, index);
        else if (fetch.Unasked != 0)
            NextNs = Math.Min(NextNs, fetch.RetryNs);
        bool isAwaited = (fetch.Answered & fetch.Wanted) != 0;
        if (fetch.Asked != 0 && isAwaited && (fetch.Answered & fetch.Lead) == 0 && nowNs < fetch.AnsweredNs + GapNs)
        {
            NextNs = Math.Min(NextNs, fetch.AnsweredNs + GapNs);
            return false;
        }

        if (!fetch.IsHeld && (fetch.Asked == 0 || isAwaited) && !TryInstall(ref fetch, index) || fetch.Unasked != 0)
            return false;
        _fetches.EndTurn(position);
        return true;
    }

    private void Ask(ref BlockFetch fetch, int index, ulong pages = ulong.MaxValue)
    {
        IPageChannel channel = Channel!;
        for (int most = PageBlock.Pages; most > 0 && (fetch.Unasked & pages) is not 0 and var left; )
        {
            int i = BitOperations.TrailingZeroCount(left),
                run = Math.Min(RunOf(fetch, left, i), most),
                count = 1;
            while (count < run && backing.Follows(fetch.At[i + count - 1].Slot, fetch.At[i + count].Slot))
                count++;
            (SegmentHandle segment, long page) = backing.Locate(fetch.At[i].Slot);
            ulong cookie = CookieOf(fetch, index, i, page);
            byte* into = room.AddressOf(fetch.At[i].Frame);
            bool taken =
                fetch.Touched != 0
                    ? channel.TryReadOnDemand(segment, page, count, cookie, into)
                    : channel.TryRead(segment, page, count, cookie, into);
            // Some channels count each page as a request.
            if (!taken)
            {
                most = Math.Min(count - 1, channel.Capacity - channel.Outstanding);
                continue;
            }

            fetch.Unasked &= ~PageSet.Run(i, count);
            fetch.Asked |= PageSet.Run(i, count);
            for (int k = i; k < i + count; k++)
                fetch.At[k].Head = i;
        }
    }

    // How many pages of a mask, from this one on, are adjacent and have adjacent frames.
    private static int RunOf(in BlockFetch fetch, ulong mask, int i)
    {
        int most = BitOperations.TrailingZeroCount(~(mask >> i)),
            count = 1;
        while (count < most && fetch.At[i + count].Frame == fetch.At[i].Frame + count)
            count++;
        return count;
    }
}
