using System.Numerics;
using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

/// <summary>
/// Pages on their way in: gives them slots, asks for them, and maps them. Which pages, its callers decide.
/// </summary>
internal sealed unsafe partial class Fetcher(
    IPageMapper mapper,
    IPageChannel channel,
    IPagerEvents events,
    PagerEngineOptions options,
    RegionTable regions,
    FetchTable fetches,
    AheadList ahead,
    CacheMemory cache,
    ResidentTable residents,
    Evictor evictor,
    PageInstaller installer,
    ZeroPages zeros,
    FaultWaiters waiters,
    PageHash hash,
    PagerCounts counts,
    PagerAlarm alarm
)
{
    /// <summary>Fetches that wait for a slot or for the channel.</summary>
    internal int Queued => fetches.Queued;

    /// <summary>
    /// A fetch of one page that a thread <paramref name="touches"/>, or else a pin waits for. False when no fetch is
    /// free: see <see cref="WaitForFetch"/>.
    /// </summary>
    internal bool StartDemand(Region region, long page, bool local, bool touches, long nowNs)
    {
        int fetch = fetches.Take(region, page, 1);
        if (fetch < 0 && DropOneAhead())
            fetch = fetches.Take(region, page, 1);
        if (fetch < 0)
        {
            // A pin asks again by itself.
            if (touches)
                WaitForFetch(region, page);
            return false;
        }

        ref PageFetch f = ref fetches[fetch];
        f.Local = local;
        f.Wanted = 1;
        f.Touching = touches ? 1UL : 0UL;
        f.FaultNs = nowNs;
        waiters.Add(nowNs);
        region.Set(page, region[page].StartLoad(fetch, false));
        if (!TryIssue(fetch))
            fetches.Enqueue(fetch);
        return true;
    }

    /// <summary>
    /// Asks for a run of absent pages as one fetch, of as many as there are slots side by side, with
    /// <paramref name="keep"/> among them; <paramref name="touched"/>: a thread waits for that one. -1: not now.
    /// </summary>
    internal int StartRun(Region region, long first, int count, long keep, bool touched = false)
    {
        if (region.Copies && !cache.TryTakeUnbacked(count))
            return -1;
        int slot = cache.Take(count, out int got);
        if (region.Copies)
            cache.GiveUnbacked(count - Math.Max(got, 0));
        if (slot < 0)
            return -1;
        if (keep >= first + got)
            first = keep - got + 1;
        return StartInto(region, first, got, slot, touched ? 1UL << (int)(keep - first) : 0);
    }

    /// <summary>Whether a pin may have a fetch: some stay for threads that touch a page.</summary>
    internal bool MakeRoomForPin() => fetches.Unused > FetchTable.ForTouches || DropOneAhead();

    internal bool IssueQueued()
    {
        bool any = false;
        for (int n = fetches.Queued; n > 0; n--)
        {
            int fetch = fetches.First;
            ref PageFetch f = ref fetches[fetch];
            if (f.RetryNs > mapper.NowNs)
            {
                fetches.Dequeue();
                fetches.Enqueue(fetch);
                continue;
            }

            bool ended = f.GivenUp || f.Region!.Closed;
            if (!ended && !TryIssue(fetch))
                break;
            fetches.Dequeue();
            any = true;
            if (!ended || f.Changed)
                continue;
            if (f.GivenUp)
                EndFetch(fetch);
            else
                EndOrphan(fetch);
        }

        MapChanged();
        return any;
    }

    /// <summary>
    /// Gives the slots of the oldest complete window that nobody touched back. False when there is none.
    /// </summary>
    internal bool DropOneAhead(bool staleOnly = false)
    {
        for (int fetch = ahead.Oldest; fetch >= 0; fetch = fetches[fetch].Next)
        {
            ref PageFetch f = ref fetches[fetch];
            if (staleOnly && !ahead.IsStale(f, counts.Evictions))
                continue;
            if (!f.IsIdle || f.Region!.Closed)
                continue;
            DropAhead(fetch);
            return true;
        }

        return false;
    }

    /// <summary>Gives up what was fetched ahead, if nobody waits for it.</summary>
    internal void DropIfAhead(int fetch)
    {
        ref PageFetch f = ref fetches[fetch];
        if (f.Ahead && f.IsIdle)
            DropAhead(fetch);
    }

    /// <summary>The region of a fetch is unmapped: nobody waits for its pages any more.</summary>
    internal void Retire(Region region, int fetch)
    {
        ref PageFetch f = ref fetches[fetch];
        if (f.Region != region)
            return;
        waiters.Remove(BitOperations.PopCount(f.Wanted));
        f.Wanted = 0;
        if (!f.Queued && !f.Changed)
            EndOrphan(fetch);
    }

    /// <summary>Has the channel give up all that was asked for.</summary>
    internal void CancelAll()
    {
        for (int fetch = 0; fetch < fetches.All.Length; fetch++)
            if (fetches[fetch].Asked != 0)
                channel.Cancel(fetches.CookieOf(fetch));
    }

    /// <summary>Asks for a run of absent pages into slots. -1: not now; the slots are given back.</summary>
    private int StartInto(Region region, long first, int count, int slot, ulong touching = 0)
    {
        int fetch = fetches.Take(region, first, count);
        if (fetch >= 0)
            (fetches[fetch].Slot, fetches[fetch].Touching) = (slot, touching);
        if (fetch < 0 || !TryIssue(fetch))
        {
            for (int k = 0; k < count; k++)
                FreeSlot(region, slot + k);
            if (fetch >= 0)
                ReleaseFetch(fetch);
            return -1;
        }

        for (int k = 0; k < count; k++)
            region.Set(first + k, region[first + k].StartLoad(fetch, true));
        return fetch;
    }

    /// <summary>
    /// Gives a fetch its slot and asks for its pages. False: no slot, no room in the channel, or too early to ask
    /// again.
    /// </summary>
    private bool TryIssue(int fetch)
    {
        ref PageFetch f = ref fetches[fetch];
        Region region = f.Region!;
        if (f.Local && region.Copies)
            return ZeroWaiting(fetch);
        if (f.Slot < 0)
        {
            if (!TakeRoom(region, fetch))
                return false;
        }

        if (f.Local)
        {
            new Span<byte>(cache.AddressOf(f.Slot), Layout.PageSize).Clear();
            cache.HashOf(f.Slot) = hash.OfZeros;
            f.Arrived = f.Zeros = 1;
            counts.ZeroFills++;
            fetches.MarkChanged(fetch);
            return true;
        }

        ulong cookie = fetches.CookieOf(fetch);
        bool taken =
            f.Touching != 0
                ? channel.TryReadOnDemand(region.Segment, f.First, f.Count, cookie, cache.AddressOf(f.Slot))
                : channel.TryRead(region.Segment, f.First, f.Count, cookie, cache.AddressOf(f.Slot));
        if (!taken)
            return false;
        f.Asked = f.All;
        f.RetryNs = 0;
        return true;
    }

    /// <summary>
    /// One slot (and, where pages come by copy, one physical page more) for a fetch of one page. What was fetched ahead
    /// gives way: in a small cache whose mapped pages are pinned it may be all that can.
    /// </summary>
    private bool TakeRoom(Region region, int fetch)
    {
        if (region.Copies && !TakeUnbacked())
            return false;
        int slot = cache.Take(1, out _);
        if (slot < 0 && (DropOneAhead() || evictor.EvictSome(options.EvictionBatch) > 0))
            slot = cache.Take(1, out _);
        if (slot < 0)
        {
            if (region.Copies)
                cache.GiveUnbacked(1);
            return false;
        }

        fetches[fetch].Slot = slot;
        return true;
    }

    private bool TakeUnbacked() =>
        cache.TryTakeUnbacked(1)
        || (evictor.EvictSome(options.EvictionBatch) > 0 && cache.TryTakeUnbacked(1))
        || (DropOneAhead() && cache.TryTakeUnbacked(1));

    /// <summary>
    /// Where pages come by copy, zeros need no slot: one physical page is enough for who waits for them.
    /// </summary>
    private bool ZeroWaiting(int fetch)
    {
        if (!TakeUnbacked())
            return false;
        cache.GiveUnbacked(1);
        ref PageFetch f = ref fetches[fetch];
        Region region = f.Region!;
        region.Set(f.First, region[f.First].AbandonLoad());
        zeros.InPlace(region, f.First, 1);
        Served(ref f, 1);
        f.Wanted = 0;
        f.Gone = f.All;
        fetches.MarkChanged(fetch);
        return true;
    }

    private void DropAhead(int fetch)
    {
        ref PageFetch f = ref fetches[fetch];
        Region region = f.Region!;
        for (ulong left = f.All & ~f.Gone; left != 0; left &= left - 1)
        {
            int k = BitOperations.TrailingZeroCount(left);
            region.Set(f.First + k, region[f.First + k].AbandonLoad());
            FreeSlot(region, f.Slot + k);
        }

        f.Gone = f.All;
        EndFetch(fetch);
    }

    private void FreeSlot(Region region, int slot)
    {
        cache.Give(slot);
        if (region.Copies)
            cache.GiveUnbacked(1);
    }
}
