using System.Runtime.InteropServices;
using Rum.Core;
using Rum.Pager.Paging;

namespace Rum.Pager.Jobs;

/// <summary>
/// How many more pages a job may have locally: measured now and then, and counted in between. Frames are the pager's
/// own memory, which pages are copied to and from.
/// </summary>
internal sealed unsafe class JobRoom()
    : CacheRoom((byte*)NativeMemory.AlignedAlloc(Frames * Layout.PageSize, Layout.PageSize)),
        IDisposable
{
    internal const int Writes = 3 * IProcessMemory.BatchPagesMax;

    // Enough for all that can be under way. The lowest are taken first, so most are never touched.
    private const int Frames = Writes + PageReader.LoadingMax + FetchTable.Capacity + 2 * FrameSet.Run;

    // So many batches of pages are kept free.
    private const int BatchesAhead = 3;

    private readonly FrameSet _free = new(Frames, isFull: true);
    private long _overdraft;

    internal override long Free => Size - Local - Loading;

    internal override long Available => Math.Max(Free, Math.Max(_overdraft - Loading, 0));

    internal override int Reserve => BatchesAhead * BatchEvictor.BatchPagesOf(this);

    internal override int LoansMax => FrameSet.Run / 4;

    /// <summary>The result of a measurement.</summary>
    internal void Set(long local, long free) => (Local, Size) = (local, local + free);

    /// <summary>Nothing can be evicted, so faults go ahead and the kernel decides whether they fit.</summary>
    internal void Overdraw(long pages) => _overdraft = pages + Loading;

    internal override int TakeFrames(int wanted, out int count) => _free.TakeLowest(wanted, out count);

    internal override void GiveFrame(int frame) => _free.Add(frame);

    internal override int Keep(byte* image)
    {
        int frame = _free.TakeLowest(1, out _);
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
