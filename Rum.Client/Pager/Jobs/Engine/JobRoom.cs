using System.Runtime.InteropServices;
using Rum.Core;
using Rum.Pager.Paging;

namespace Rum.Pager.Jobs;

/// <summary>
/// How many more pages a job may have locally: measured now and then, and counted in between. Frames are the pager's
/// own memory, which pages are copied to and from.
/// </summary>
internal sealed unsafe class JobRoom(WorkerPool workers)
    : CacheRoom((byte*)NativeMemory.AlignedAlloc(Frames * Layout.PageSize, Layout.PageSize)),
        IDisposable
{
    internal const int Writes = 2 * IProcessMemory.BatchPagesMax;

    // Enough for all that can be under way. The lowest are taken first, so most are never touched.
    private const int Frames =
        (Writes + FetchLimits.LoadingMax + FetchTable.Capacity + 3 * FrameSet.Run) & -FrameSet.Run;

    // So many batches of pages are kept free.
    private const int BatchesAhead = 2,
        BulkBatchesAhead = 3;

    private readonly FrameSet _free = new(Frames, isFull: true);
    private long _overdraft;

    // Frames from the first number on take no memory, and those from the second were not taken since the last trim.
    private int _touched,
        _taken;

    /// <summary>Whether scans move so many pages that large batches and their buffers are worth their memory.</summary>
    internal bool IsBulk { get; set; }

    internal override long Free => Size - Local - Loading;

    internal override long Available => Math.Max(Free, Math.Max(_overdraft - Loading, 0));

    // Waking a worker costs as much as the pager's own work for a block.
    internal override int AheadBlocks => IsBulk && workers.Active > 0 ? WorkerPool.TogetherMax : 1;

    internal override int Reserve => (IsBulk ? BulkBatchesAhead : BatchesAhead) * BatchPages;

    // Answers are decrypted straight into the frames of their fetches.
    internal override int LoansMax => 0;

    private protected override int BatchPagesMax =>
        !IsBulk ? PageBlock.Pages
        : workers.Active > 0 ? IProcessMemory.BatchPagesMax
        : base.BatchPagesMax;

    /// <summary>The result of a measurement.</summary>
    internal void Set(long local, long free) => (Local, Size) = (local, local + free);

    /// <summary>Lets faults bring so many pages although the cache has no room for them.</summary>
    internal void Overdraw(long pages) => _overdraft = pages + Loading;

    /// <summary>The frames that were not needed since the last call. The caller frees their memory.</summary>
    internal (nint Start, long Bytes) Trim()
    {
        int end = _touched;
        while (_touched > _taken && _free.Contains(_touched - 1))
            _touched--;
        _taken = 0;
        return ((nint)AddressOf(_touched), (long)(end - _touched) << Layout.PageShift);
    }

    internal override int TakeFrames(int wanted, out int count)
    {
        int first = _free.TakeLowest(wanted, out count);
        _taken = Math.Max(_taken, first + count);
        if (_taken > _touched)
            (Size, _touched) = (Size - (_taken - _touched), _taken);
        return first;
    }

    internal override void GiveFrame(int frame) => _free.Add(frame);

    internal override int Keep(byte* image)
    {
        int frame = TakeFrames(1, out _);
        Copy(AddressOf(frame), image);
        return frame;
    }

    internal override void Installed(int frame, int count)
    {
        for (int i = 0; i < count; i++)
            _free.Add(frame + i);
        Arrived(count);
    }

    internal override void Arrived(long pages)
    {
        base.Arrived(pages);
        _overdraft = Math.Max(_overdraft - pages, 0);
    }

    public void Dispose() => NativeMemory.AlignedFree(AddressOf(0));
}
