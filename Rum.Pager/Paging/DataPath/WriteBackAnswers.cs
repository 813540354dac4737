using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

/// <summary>
/// How write-backs end: an acknowledged one frees its slot, a refused one is sent again or leaves its page dirty.
/// </summary>
internal sealed class WriteBackAnswers(
    IPageChannel channel,
    IPagerEvents events,
    PagerEngineOptions options,
    RegionTable regions,
    WriteBackTable writes,
    CacheMemory cache,
    ResidentTable residents,
    Evictor evictor,
    Rescues rescues,
    PagerAlarm alarm
)
{
    /// <summary>Another writer has a region's segment; the region must be closed when this returns.</summary>
    internal event Action<Region>? Fenced;

    /// <summary>Takes a silo's answer; returns whether that ended a write-back which wasn't refused.</summary>
    internal bool Take(ref PageCompletion c, long nowNs)
    {
        int write = (int)(uint)c.Cookie;
        ref WriteBack w = ref writes[write];
        Region region = w.Region!;
        if (!region.Closed && c.Status is PageStatus.Fenced or PageStatus.Superseded)
        {
            events.GaveUp(new PageTrouble(region.Segment, w.Page, true, c.Status, nowNs - w.StartNs));
            Fenced?.Invoke(region);
        }

        bool gone = !region.Closed && c.Status == PageStatus.Gone;
        region.Gone |= gone;
        // Nobody will take the image of one that was evicted; one that the program has stays dirty.
        bool final =
            region.Closed
            || c.Status is PageStatus.Ok or PageStatus.Zero
            || gone && region[w.Page].State != PageState.Present;
        if (!final)
        {
            Refused(region, write, c.Status, nowNs);
            return false;
        }

        if (w.Command is not null)
            w.Command.Writes--;
        if (region.Closed)
            Orphaned(ref w);
        else
            Acknowledged(region, write);
        ReleaseWrite(write);
        return true;
    }

    /// <summary>All regions are unmapped: drops what wasn't sent, and has the channel give up the rest.</summary>
    internal void CancelAll()
    {
        while (writes.Queued > 0)
        {
            int write = writes.Dequeue();
            Orphaned(ref writes[write]);
            ReleaseWrite(write);
        }

        for (int write = 0; write < writes.All.Length; write++)
            if (writes[write].Region is not null)
                channel.Cancel(WriteBackSender.Cookie | (uint)write);
    }

    /// <summary>Reports those that were refused for long.</summary>
    internal void Check(long nowNs)
    {
        for (int n = 0; n < writes.Queued; n++)
            CheckWriting(ref writes[writes.InQueue(n)], nowNs);
    }

    private void Refused(Region region, int write, PageStatus status, long nowNs)
    {
        ref WriteBack w = ref writes[write];
        w.Status = status;
        if (status == PageStatus.OutOfMemory)
            region.RefusedWrites++;
        w.RetryNs = nowNs + Refusals.RetryDelayNs(status);
        if (w.StartNs == 0)
        {
            w.StartNs = nowNs;
            w.ReportNs = nowNs + PagerAlarm.ReportEveryNs;
        }

        RumError error = status == PageStatus.Gone ? RumError.SessionExpired : Refusals.Hopeless(status);
        if (w.Command is not null && error != RumError.None)
        {
            w.Command.Result = error;
            w.Command.Writes--;
            w.Command = null;
        }

        if (error != RumError.None && region[w.Page].State == PageState.Present)
        {
            // The program has the page: it stays dirty, and whoever flushes or evicts it tries again.
            region.Set(w.Page, region[w.Page].WriteFailed());
            if (!w.Flush)
                evictor.Ended();
            cache.Give(w.Slot);
            ReleaseWrite(write);
            return;
        }

        alarm.Arm(w.RetryNs);
        writes.Enqueue(write);
    }

    private void Acknowledged(Region region, int write)
    {
        ref WriteBack w = ref writes[write];
        PageWord word = region[w.Page];
        if (ForgottenEarly(ref w))
        {
            cache.Give(w.Slot);
            return;
        }

        if (word.State == PageState.Present)
        {
            residents.Written(word.Index, w.Hash);
            region.Set(w.Page, word.WriteDone(!w.Zero));
            if (!w.Flush)
                evictor.Ended();
            cache.Give(w.Slot);
            return;
        }

        evictor.Ended();
        if (!w.Wanted)
        {
            region.Set(w.Page, word.EvictDone(!w.Zero));
            cache.Give(w.Slot);
            return;
        }

        rescues.Return(ref w);
    }

    private void Orphaned(ref WriteBack w)
    {
        cache.Give(w.Slot);
        if (w.Flush || ForgottenEarly(ref w))
            return;
        evictor.Ended();
        if (w.Wanted)
            rescues.Forget();
    }

    private bool ForgottenEarly(ref WriteBack w) => options.Defect == PagerDefect.AbsentAtMoveOut && !w.Flush;

    private void ReleaseWrite(int write)
    {
        if (writes.Release(write) is { } region)
            regions.Unbusy(region);
    }

    private void CheckWriting(ref WriteBack w, long nowNs)
    {
        if (w.RetryNs > nowNs)
            alarm.Arm(w.RetryNs);
        if (w.StartNs == 0 || nowNs - w.StartNs < PagerAlarm.ReportEveryNs || !alarm.MayReport(nowNs))
            return;
        events.Waiting(new PageTrouble(w.Region!.Segment, w.Page, true, w.Status, nowNs - w.StartNs));
    }
}
