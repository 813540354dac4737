using Rum.Core;

namespace Rum.Pager.Paging;

/// <summary>Faults on pages that are being written back: their images are still here.</summary>
internal sealed unsafe class Rescues(
    IPageMapper mapper,
    IPagerEvents events,
    PagerEngineOptions options,
    WriteBackTable writes,
    CacheMemory cache,
    ResidentTable residents,
    Evictor evictor,
    PageInstaller installer,
    FaultWaiters waiters,
    PagerCounts counts
)
{
    // Write-backs that are Wanted.
    private int _wanted;

    /// <summary>The program gets a copy, never the slot, whose image must not change until acknowledged.</summary>
    internal void Begin(int write, bool touches, long nowNs)
    {
        ref WriteBack w = ref writes[write];
        if (w.Wanted)
        {
            w.Touching |= touches;
        }
        else if (TryRescue(ref w))
        {
            waiters.Resolved(w.Region!, w.Page, nowNs, mapper.NowNs);
            evictor.WantRoom();
        }
        else
        {
            (w.Wanted, w.Touching, w.FaultNs) = (true, touches, nowNs);
            waiters.Add(nowNs);
            _wanted++;
        }
    }

    /// <summary>Faults that found no slot for their copy: there may be one now.</summary>
    internal bool Retry(long nowNs)
    {
        bool any = false;
        for (int write = 0; write < writes.All.Length && _wanted > 0; write++)
        {
            ref WriteBack w = ref writes[write];
            if (!w.Wanted || w.Region!.Closed)
                continue;
            if (!TryRescue(ref w))
                break;
            w.Wanted = false;
            _wanted--;
            waiters.Remove();
            waiters.Resolved(w.Region!, w.Page, w.FaultNs, nowNs);
            any = true;
        }

        return any;
    }

    /// <summary>The write of a wanted page was acknowledged: the program gets the slot itself.</summary>
    internal void Return(ref WriteBack w)
    {
        Region region = w.Region!;
        PageWord word = region[w.Page];
        _wanted--;
        if (region.Copies)
        {
            if (!cache.TryTakeUnbacked(1))
            {
                // No page to copy into: the fault starts again as an ordinary one.
                region.Set(w.Page, word.EvictDone(!w.Zero));
                cache.Give(w.Slot);
                waiters.Remove();
                mapper.Wake(region.AddressOf(w.Page));
                return;
            }

            installer.CopyBack(region, region.AddressOf(w.Page), cache.AddressOf(w.Slot));
            cache.Give(w.Slot);
        }
        else
        {
            installer.Fill(region, w.Page, w.Slot);
        }

        int entry = residents.Add(region, w.Page, w.Hash);
        region.Set(w.Page, word.Return(entry, !w.Zero));
        counts.Rescues++;
        waiters.Remove();
        waiters.Resolved(region, w.Page, w.FaultNs, mapper.NowNs);
    }

    /// <summary>The region of a wanted page is unmapped.</summary>
    internal void Forget()
    {
        waiters.Remove();
        _wanted--;
    }

    /// <summary>Reports or gives up those that have waited too long.</summary>
    internal void Check(long nowNs)
    {
        for (int write = 0; write < writes.All.Length && _wanted > 0; write++)
            if (writes[write].Wanted && !writes[write].Region!.Closed)
                CheckRescue(ref writes[write], nowNs);
    }

    private bool TryRescue(ref WriteBack w) => TryCopy(ref w) || evictor.EvictSome(1) > 0 && TryCopy(ref w);

    private bool TryCopy(ref WriteBack w)
    {
        (Region region, long page) = (w.Region!, w.Page);
        byte* image = cache.AddressOf(w.Slot);
        nint address = region.AddressOf(page);
        if (region.Copies)
        {
            if (!cache.TryTakeUnbacked(1))
                return false;
            installer.CopyBack(region, address, image);
        }
        else
        {
            int slot = cache.Take(1, out _);
            if (slot < 0)
                return false;
            PageInstaller.Copy(cache.AddressOf(slot), image);
            installer.Fill(region, page, slot);
        }

        PageWord word = region[page];
        int entry = residents.Add(region, page, w.Hash);
        region.Set(page, word.Rescue(entry));
        counts.Rescues++;
        return true;
    }

    /// <summary>
    /// A fault on a page that is being written back, for whose copy there is no room: its data is here, but all room is
    /// held by what no silo takes.
    /// </summary>
    private void CheckRescue(ref WriteBack w, long nowNs)
    {
        long waited = nowNs - w.FaultNs;
        bool late = options.FaultTimeoutNs > 0 && waited >= options.FaultTimeoutNs;
        if (late || waited >= options.GoneTimeoutNs && writes.LostHoldRoom)
        {
            if (late || !evictor.EvictAnyClean(nowNs))
                GiveUpRescue(ref w, nowNs);
            return;
        }

        if (waited < PagerAlarm.ReportEveryNs || nowNs < w.ReportNs)
            return;
        w.ReportNs = nowNs + PagerAlarm.ReportEveryNs;
        events.Waiting(new PageTrouble(w.Region!.Segment, w.Page, false, Refusals.StatusOf(w.Status), waited));
    }

    /// <summary>The image stays on its way.</summary>
    private void GiveUpRescue(ref WriteBack w, long nowNs)
    {
        w.Wanted = false;
        _wanted--;
        PageStatus status = Refusals.StatusOf(w.Status);
        bool lost = w.Status == PageStatus.Lost;
        var trouble = new PageTrouble(w.Region!.Segment, w.Page, false, status, nowNs - w.FaultNs, lost);
        waiters.GiveUp(w.Region, trouble, w.Touching);
    }
}
