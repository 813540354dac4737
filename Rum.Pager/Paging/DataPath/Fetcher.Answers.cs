using System.Numerics;
using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

// Answers: received into slots, and mapped when somebody waits for them.
internal sealed unsafe partial class Fetcher
{
    private readonly HeldFetches _held = new(fetches);

    /// <summary>When <see cref="MapHeld"/> is due.</summary>
    internal long HeldUntilNs => _held.DeadlineNs;

    /// <summary>Somebody waits for a page of a fetch from now on.</summary>
    internal void Want(int fetch, long page, bool touches, long nowNs)
    {
        ref PageFetch f = ref fetches[fetch];
        ulong bit = 1UL << (int)(page - f.First);
        if (touches)
            f.Touching |= bit;
        if ((f.Wanted & bit) != 0)
            return;
        bool untouched = f.Ahead && f.Wanted == 0;
        if (f.Wanted == 0)
            f.FaultNs = nowNs;
        f.Wanted |= bit;
        waiters.Add(nowNs);
        if (!untouched || f.Asked == 0 || !_held.TryAdd(fetch, nowNs))
            MapReady(fetch);
    }

    internal void ReadEnded(ref PageCompletion c, long nowNs)
    {
        int fetch = (int)(uint)c.Cookie;
        ref PageFetch f = ref fetches[fetch];
        int k = (int)(c.Page - f.First);
        ulong bit = 1UL << k;
        bool ours =
            f.Count > 0 && (uint)k < (uint)f.Count && (f.Asked & bit) != 0 && fetches.CookieOf(fetch) == c.Cookie;
        if (ours)
        {
            f.Asked &= ~bit;
            f.ArrivedNs = nowNs;
            fetches.MarkChanged(fetch);
            if ((f.Gone & bit) == 0)
                Land(fetch, k, ref c);
        }

        if (c.Lent)
            Relend(ref c);
    }

    internal void MapChanged()
    {
        while (fetches.TryTakeChanged(out int fetch))
        {
            ref PageFetch f = ref fetches[fetch];
            if (f.GivenUp)
            {
                if (!f.Queued)
                    EndFetch(fetch);
                continue;
            }

            if (f.Region!.Closed)
                EndOrphan(fetch);
            else if (f.RetryNs != 0)
                fetches.Enqueue(fetch);
            else
                MapReady(fetch);
        }
    }

    /// <summary>Maps windows whose answers have stopped coming; returns whether there were any.</summary>
    internal bool MapHeld(long nowNs)
    {
        bool any = false;
        for (; _held.TryTakeLate(nowNs, out int fetch); any = true)
            MapReady(fetch);
        return any;
    }

    /// <summary>
    /// Puts an answer into its slot. A lent buffer that a single page came in becomes the slot itself, and the slot is
    /// lent instead.
    /// </summary>
    private void Land(int fetch, int k, ref PageCompletion c)
    {
        ref PageFetch f = ref fetches[fetch];
        int slot = f.Slot + k;
        ulong bit = 1UL << k;
        // A replica that doesn't know yet answers with what it had before the writes that were given up.
        if (f.Region!.Gone)
            c.Status = PageStatus.Gone;
        if (c.Status == PageStatus.Ok)
        {
            if (c.Lent && f.Count == 1)
            {
                f.Slot = cache.SlotOf(c.Image);
                c.Image = cache.AddressOf(slot);
                slot = f.Slot;
                cache.HashOf(slot) = hash.Of(cache.AddressOf(slot));
            }
            else if (c.Image == cache.AddressOf(slot))
            {
                cache.HashOf(slot) = hash.Of(c.Image);
            }
            else
            {
                cache.HashOf(slot) = hash.Copy(cache.AddressOf(slot), c.Image);
                counts.Copied++;
            }

            f.Arrived |= bit;
            counts.Fetched++;
        }
        else if (c.Status == PageStatus.Zero)
        {
            new Span<byte>(cache.AddressOf(slot), Layout.PageSize).Clear();
            cache.HashOf(slot) = hash.OfZeros;
            f.Arrived |= bit;
            f.Zeros |= bit;
        }
        else
        {
            f.Status = c.Status;
            bool open = !f.Region.Closed,
                final = c.Status is PageStatus.Lost && open;
            // Nobody waits for it: it isn't asked for again.
            if (f.Count > 1 || (final || open && Refusals.IsGone(c.Status)) && f.Wanted == 0)
            {
                GiveUpOne(ref f, k);
                return;
            }

            if (final)
            {
                GiveUpFault(fetch);
                return;
            }

            f.RetryNs = mapper.NowNs + Refusals.RetryDelayNs(c.Status);
            alarm.Arm(f.RetryNs);
        }
    }

    private void Relend(ref PageCompletion c)
    {
        if (c.Image is null)
        {
            cache.EndLoan();
            return;
        }

        channel.Lend(c.Image);
    }

    /// <summary>
    /// A page of a window can't be had: it leaves the window; if a thread waits for it, it is asked for by itself.
    /// </summary>
    private void GiveUpOne(ref PageFetch f, int k)
    {
        Region region = f.Region!;
        ulong bit = 1UL << k;
        bool wanted = (f.Wanted & bit) != 0;
        f.Gone |= bit;
        f.Wanted &= ~bit;
        FreeSlot(region, f.Slot + k);
        if (region.Closed)
            return;
        long page = f.First + k;
        region.Set(page, region[page].AbandonLoad());
        if (!wanted)
            return;
        waiters.Remove();
        StartDemand(region, page, local: false, touches: (f.Touching & bit) != 0, f.FaultNs);
    }

    /// <summary>
    /// Maps what has arrived: at once what a thread waits for and all that came with it; the rest of a window as it
    /// arrives; a window that nobody has touched yet stays unmapped.
    /// </summary>
    private void MapReady(int fetch)
    {
        ref PageFetch f = ref fetches[fetch];
        if (f.IsOfHuge && f.Gone != 0)
            Separate(f.Slot);
        if (f.IsOfHuge)
        {
            MapHuge(f.Slot);
            return;
        }

        ulong ready = f.Arrived & ~f.Gone;
        if (f.Held && f.Asked != 0)
            return;
        if (f.Wanted == 0 && !f.AtOnce && f.Gone != f.All)
            return;
        if (ready != 0 && (f.AtOnce || (f.Wanted & ready) != 0 || f.Asked == 0))
        {
            ulong left = ready;
            while (left != 0)
            {
                int k = BitOperations.TrailingZeroCount(left);
                int run = BitOperations.TrailingZeroCount(~(left >> k));
                run = Math.Min(run, SlotPool.Run - k);
                MapRun(ref f, k, run);
                left &= ~(ulong.MaxValue >> (SlotPool.Run - run) << k);
            }

            ulong served = f.Wanted & ready;
            if (served != 0)
                Served(ref f, BitOperations.PopCount(served));
            f.Wanted &= ~ready;
            f.Gone |= ready;
            f.AtOnce = true;
        }

        if (f.Gone == f.All && f.Asked == 0 && !f.Queued && !f.Changed)
            EndFetch(fetch);
    }

    private void MapRun(ref PageFetch f, int k, int count)
    {
        installer.FillRun(f.Region!, f.First + k, f.Slot + k, count);
        NoteMapped(ref f, k, count);
    }

    private void NoteMapped(ref PageFetch f, int k, int count)
    {
        Region region = f.Region!;
        for (int i = k; i < k + count; i++)
        {
            long page = f.First + i;
            Arrival arrival =
                f.IsOfHuge ? Arrival.Huge
                : (f.Wanted >> i & 1) != 0 ? Arrival.Demanded
                : f.Arrival;
            int entry = residents.Add(region, page, cache.HashOf(f.Slot + i), arrival);
            region.Set(page, region[page].LoadDone(entry, (f.Zeros >> i & 1) == 0));
        }
    }

    private void Served(ref PageFetch f, int faults)
    {
        waiters.Remove(faults);
        waiters.Resolved(f.Region!, f.First, f.FaultNs, mapper.NowNs, faults);
    }

    /// <summary>The region of a fetch is unmapped: when nothing is asked for any more, its slots are free.</summary>
    private void EndOrphan(int fetch)
    {
        ref PageFetch f = ref fetches[fetch];
        if (f.Asked != 0)
            return;
        if (f.Slot >= 0)
        {
            for (int k = 0; k < f.Count; k++)
                if ((f.Gone >> k & 1) == 0)
                    FreeSlot(f.Region!, f.Slot + k);
        }

        EndFetch(fetch);
    }

    private void EndFetch(int fetch)
    {
        if (fetches[fetch].IsOfHuge)
            Separate(fetches[fetch].Slot);
        if (fetches[fetch].Held)
            _held.Remove(fetch);
        if (fetches[fetch].Ahead)
            ahead.Remove(fetch);
        ReleaseFetch(fetch);
    }

    private void ReleaseFetch(int fetch)
    {
        Region? region = fetches.Release(fetch);
        _noFetchNs = 0;
        if (region is not null)
            regions.Unbusy(region);
    }
}
