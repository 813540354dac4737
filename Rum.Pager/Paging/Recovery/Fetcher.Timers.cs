using System.Numerics;
using Rum.Core;

namespace Rum.Pager.Paging;

// When nothing comes for a fault: reporting it, giving up.
internal sealed partial class Fetcher
{
    // Since when all fetches are in use; 0: they aren't.
    private long _noFetchNs;
    private long _noFetchReportNs;

    /// <summary>Reports or gives up the fetches that have been waited for too long.</summary>
    internal void Check(long nowNs)
    {
        for (int fetch = 0; fetch < fetches.All.Length && waiters.Count > 0; fetch++)
            if (fetches[fetch].Wanted != 0)
                CheckWaiting(fetch, nowNs);
    }

    private void CheckWaiting(int fetch, long nowNs)
    {
        ref PageFetch f = ref fetches[fetch];
        if (f.Count == 0)
            return;
        // Nobody is told of a page, or loses it, because its neighbours are late.
        if (f.IsOfHuge)
        {
            Separate(f.Slot);
            return;
        }

        long waited = nowNs - f.FaultNs;
        if (f.RetryNs != 0)
            alarm.Arm(f.RetryNs);
        int k = BitOperations.TrailingZeroCount(f.Wanted);
        if (f.Slot < 0 && waited >= options.GoneTimeoutNs && evictor.LostHoldRoom)
        {
            if (!evictor.EvictAnyClean(nowNs))
                GiveUpFault(fetch, noRoom: true);
            return;
        }

        if (
            waited >= options.FaultTimeoutNs && options.FaultTimeoutNs > 0
            || waited >= options.GoneTimeoutNs && Refusals.IsGone(f.Status)
        )
        {
            GiveUpFault(fetch);
            return;
        }

        if (waited < PagerAlarm.ReportEveryNs || nowNs < f.ReportNs)
            return;
        f.ReportNs = nowNs + PagerAlarm.ReportEveryNs;
        events.Waiting(new PageTrouble(f.Region!.Segment, f.First + k, false, Refusals.StatusOf(f.Status), waited));
    }

    /// <summary>
    /// More threads wait than there are fetches: this one faults again until one is free. It is heard of and given up
    /// as the others are, by the time since the last one was free.
    /// </summary>
    private void WaitForFetch(Region region, long page)
    {
        long nowNs = mapper.NowNs;
        if (_noFetchNs == 0)
            _noFetchNs = nowNs;
        long waited = nowNs - _noFetchNs;
        var trouble = new PageTrouble(region.Segment, page, false, PageStatus.TimedOut, waited);
        if (options.FaultTimeoutNs > 0 && waited >= options.FaultTimeoutNs)
        {
            events.GaveUp(trouble);
            region.Poisoned = true;
            mapper.Poison(region.AddressOf(page));
            return;
        }

        if (waited >= PagerAlarm.ReportEveryNs && nowNs >= _noFetchReportNs)
        {
            _noFetchReportNs = nowNs + PagerAlarm.ReportEveryNs;
            events.Waiting(trouble);
        }

        mapper.Retry(region.AddressOf(page));
    }

    /// <summary>
    /// A page can't be had: its shard is lost, or there is no room for it, or the fault time-out is over. Who waits for
    /// it gets SIGBUS, and so does who touches it later; pins end with an error. A late answer is dropped.
    /// </summary>
    private void GiveUpFault(int fetch, bool noRoom = false)
    {
        ref PageFetch f = ref fetches[fetch];
        Region region = f.Region!;
        PageStatus status = noRoom ? PageStatus.Lost : Refusals.StatusOf(f.Status);
        for (int k = 0; k < f.Count; k++)
        {
            ulong bit = 1UL << k;
            if ((f.Gone & bit) != 0)
                continue;
            long page = f.First + k;
            if (f.Slot >= 0)
                FreeSlot(region, f.Slot + k);
            region.Set(page, region[page].AbandonLoad());
            if ((f.Wanted & bit) == 0)
                continue;
            var trouble = new PageTrouble(region.Segment, page, false, status, mapper.NowNs - f.FaultNs, noRoom);
            waiters.GiveUp(region, trouble, touches: (f.Touching & bit) != 0);
        }

        if (f.Asked != 0)
            channel.Cancel(fetches.CookieOf(fetch));
        f.Asked = f.Wanted = 0;
        f.Gone = f.All;
        f.GivenUp = true;
        if (!f.Queued && !f.Changed)
            EndFetch(fetch);
    }
}
