using Rum.Core;

namespace Rum.Pager.Paging;

/// <summary>
/// The local memory of all address spaces: how many more pages they may have, and the frames that hold pages in
/// transit. Frames are numbered from <paramref name="frames"/> on.
/// </summary>
internal abstract unsafe class CacheRoom(byte* frames)
{
    /// <summary>The cache's size now, in pages.</summary>
    internal long Size { get; private protected set; }

    /// <summary>Pages that are mapped.</summary>
    internal long Local { get; private protected set; }

    /// <summary>Pages that are being fetched.</summary>
    internal int Loading { get; set; }

    /// <summary>Pages that may still be brought; negative if so many must go.</summary>
    internal abstract long Free { get; }

    /// <summary>Pages that a fault may take.</summary>
    internal virtual long Available => Free;

    /// <summary>Eviction keeps at least so many pages free.</summary>
    internal abstract int Reserve { get; }

    /// <summary>So many pages are evicted at once.</summary>
    internal int BatchPages => (int)Math.Clamp(Size / 32, 4, BatchPagesMax);

    /// <summary>So many blocks are brought ahead of scans at once, and faults wait meanwhile.</summary>
    internal virtual int AheadBlocks => 1;

    /// <summary>How many frames the channel may borrow for answers.</summary>
    internal abstract int LoansMax { get; }

    private protected virtual int BatchPagesMax => 2 * PageBlock.Pages;

    internal static void Copy(byte* to, byte* from) =>
        new ReadOnlySpan<byte>(from, Layout.PageSize).CopyTo(new Span<byte>(to, Layout.PageSize));

    internal byte* AddressOf(int frame) => frames + ((long)frame << Layout.PageShift);

    internal int FrameOf(byte* image) => (int)((image - frames) >> Layout.PageShift);

    /// <summary>Takes at least one frame, and up to 64 adjacent ones. There must be room for all.</summary>
    internal abstract int TakeFrames(int wanted, out int count);

    internal abstract void GiveFrame(int frame);

    /// <summary>The frame that keeps the image of an evicted page after its batch has ended.</summary>
    internal abstract int Keep(byte* image);

    /// <summary>Frames were installed, and are no longer the caller's.</summary>
    internal virtual void Installed(int frame, int count) => Arrived(count);

    /// <summary>Pages became local.</summary>
    internal virtual void Arrived(long pages) => Local += pages;

    internal void Left(long pages) => Local -= pages;
}
