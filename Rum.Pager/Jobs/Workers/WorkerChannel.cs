using Rum.FastPath.Client;
using Rum.Pager.Paging;

namespace Rum.Pager.Jobs;

/// <summary>A job's channel once it has workers. They write and read ahead, and the pager fetches for faults.</summary>
internal sealed unsafe class WorkerChannel(IPageChannel own, WorkerPool workers) : IPageChannel
{
    private int _turn;

    public int Capacity => own.Capacity;

    public int Outstanding
    {
        get
        {
            int requests = own.Outstanding;
            foreach (Worker worker in workers.All)
                requests += worker.Transfers?.Outstanding ?? 0;
            return requests;
        }
    }

    // Each worker has a block in hand.
    int IPageChannel.PathPages
    {
        get
        {
            int pages = own.PathPages;
            foreach (Worker worker in workers.All[..workers.Active])
                pages += PageBlock.Pages + (worker.Transfers?.PathPages ?? 0);
            return pages;
        }
    }

    public int LandingBuffers => own.LandingBuffers;

    public long NextDeadlineNs => own.Outstanding > 0 ? own.NextDeadlineNs : long.MaxValue;

    public bool NeedsTimers => own.NeedsTimers;

    public bool TryRead(in SegmentHandle segment, long page, int count, ulong cookie) =>
        own.TryRead(segment, page, count, cookie);

    public bool TryRead(in SegmentHandle segment, long page, int count, ulong cookie, byte* into) =>
        (count >= WorkerPool.PagesMin / 2 || workers.HasUnsubmittedTransfers)
            && workers.TryBegin(new Transfer(PageOperation.Read, segment, page, count, cookie, (nint)into))
        || own.TryRead(segment, page, count, cookie, into);

    public bool TryReadOnDemand(in SegmentHandle segment, long page, int count, ulong cookie, byte* into) =>
        own.TryReadOnDemand(segment, page, count, cookie, into);

    public bool TryWrite(in SegmentHandle segment, long page, byte* image, ulong cookie) =>
        TryWrite(segment, page, 1, image, cookie);

    public bool TryWrite(in SegmentHandle segment, long page, int count, byte* images, ulong cookie) =>
        workers.TryBegin(new Transfer(PageOperation.Write, segment, page, count, cookie, (nint)images))
        || own.TryWrite(segment, page, count, images, cookie);

    public int PagesPerWrite(in SegmentHandle segment, long page) =>
        workers.NextTransfers?.WritePages ?? own.PagesPerWrite(segment, page);

    public bool TryTrim(in SegmentHandle segment, long page, int count, ulong cookie) =>
        own.TryTrim(segment, page, count, cookie);

    public int Cancel(ulong cookie)
    {
        int count = own.Cancel(cookie);
        foreach (Worker worker in workers.All)
        {
            count += worker.Transfers?.Cancel(cookie) ?? 0;
            worker.Wake();
        }
        return count;
    }

    public void Submit()
    {
        own.Submit();
        workers.Submit();
    }

    public int Poll(long nowNs, Span<PageCompletion> completions)
    {
        int count = own.Outstanding > 0 || workers.Active == 0 ? own.Poll(nowNs, completions) : 0;
        for (int left = workers.All.Length; left > 0 && count < completions.Length; left--)
        {
            _turn = (_turn + 1) % workers.All.Length;
            count += workers.All[_turn].Transfers?.TakeCompletions(completions[count..]) ?? 0;
        }
        return count;
    }

    public void Lend(byte* buffer) => own.Lend(buffer);

    public int WaitDescriptors(Span<int> descriptors) => own.Outstanding > 0 ? own.WaitDescriptors(descriptors) : 0;

    public bool PrepareWait() => own.Outstanding == 0 || own.PrepareWait();

    public void FinishWait() => own.FinishWait();
}
