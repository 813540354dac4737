using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

/// <summary>
/// The channel of a pager that has workers. They write and read ahead, and the pager does all else itself.
/// </summary>
/// <remarks>
/// A write gets its version only when its worker sends it. That is soon enough, because the pager begins no trim and no
/// other write of a page before its write has ended.
/// </remarks>
internal sealed unsafe class WorkerChannel(IPageChannel own, WorkerPool workers) : IPageChannel
{
    private int _turn;

    // Writes that workers have, and trims and clones that are under way.
    private int _workerWrites,
        _trims;

    // Only one client can keep a clone and the writes to its source in order.
    private bool _isCloning;

    public int Capacity => own.Capacity;

    public int Outstanding
    {
        get
        {
            int requests = own.Outstanding;
            foreach (Worker worker in workers.All)
                requests += worker.Transfers.Outstanding;
            return requests;
        }
    }

    // Each worker has two blocks in hand.
    int IPageChannel.PathPages
    {
        get
        {
            int pages = own.PathPages;
            foreach (Worker worker in workers.All[..workers.Active])
                pages += 2 * PageBlock.Pages + worker.Transfers.PathPages;
            return pages;
        }
    }

    public int LandingBuffers => own.LandingBuffers;

    public long NextDeadlineNs => own.Outstanding > 0 ? own.NextDeadlineNs : long.MaxValue;

    public bool NeedsTimers => own.NeedsTimers;

    public bool Clones => own.Clones;

    public bool TakesOver => own.TakesOver;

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

    public bool TryWrite(in SegmentHandle segment, long page, int count, byte* images, ulong cookie)
    {
        var write = new Transfer(PageOperation.Write, segment, page, count, cookie, (nint)images);
        if (_isCloning || !workers.TryBegin(write))
            return own.TryWrite(segment, page, count, images, cookie);
        _workerWrites++;
        return true;
    }

    public int PagesPerWrite(in SegmentHandle segment, long page) =>
        !_isCloning && workers.NextTransfers is { } next ? next.WritePages : own.PagesPerWrite(segment, page);

    public bool TryTrim(in SegmentHandle segment, long page, int count, ulong cookie) =>
        CountTrim(own.TryTrim(segment, page, count, cookie));

    public bool TryClone(in SegmentHandle segment, SegmentId source, long page, int count, ulong cookie)
    {
        _isCloning = true;
        return _workerWrites == 0 && CountTrim(own.TryClone(segment, source, page, count, cookie));
    }

    public int SiloOf(in SegmentHandle segment, long page) => own.SiloOf(segment, page);

    public bool TryTakeOver(in SegmentHandle segment, long pages, ulong cookie) =>
        own.TryTakeOver(segment, pages, cookie);

    public Incarnation TakeOverWaitsFor(ulong cookie) => own.TakeOverWaitsFor(cookie);

    long IPageChannel.TakeOverProgressNs(ulong cookie) => own.TakeOverProgressNs(cookie);

    // A client tells only the silos that it has written to.
    public void Settle(in SegmentHandle segment)
    {
        own.Settle(segment);
        foreach (Worker worker in workers.All)
            worker.Transfers.Settle(segment);
    }

    public int Cancel(ulong cookie)
    {
        int count = own.Cancel(cookie);
        foreach (Worker worker in workers.All)
        {
            count += worker.Transfers.Cancel(cookie);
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
        int count = own.Outstanding > 0 || workers.Active == 0 || own.HasNewRoutes ? own.Poll(nowNs, completions) : 0;
        for (int i = 0; i < count && _trims > 0; i++)
            if (completions[i].Operation == PageOperation.Trim && --_trims == 0)
                _isCloning = false;
        int owned = count;
        for (int left = workers.All.Length; left > 0 && count < completions.Length; left--)
        {
            _turn = (_turn + 1) % workers.All.Length;
            count += workers.All[_turn].Transfers.TakeCompletions(completions[count..]);
        }
        foreach (ref readonly PageCompletion completion in completions[owned..count])
            _workerWrites -= completion.Operation == PageOperation.Write ? 1 : 0;
        return count;
    }

    public void Lend(byte* buffer) => own.Lend(buffer);

    public int WaitDescriptors(Span<int> descriptors) => own.Outstanding > 0 ? own.WaitDescriptors(descriptors) : 0;

    public bool PrepareWait()
    {
        workers.Submit();
        return own.Outstanding == 0 || own.PrepareWait();
    }

    public void FinishWait() => own.FinishWait();

    private bool CountTrim(bool isTaken)
    {
        _trims += isTaken ? 1 : 0;
        return isTaken;
    }
}
