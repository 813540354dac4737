using Rum.Core;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Server;

/// <summary>
/// A look for consecutive pages in <see cref="IOldPages"/>. Belongs to who looks from its beginning to
/// <see cref="Complete"/>, else to the data thread.
/// </summary>
internal sealed class OldRead
{
    /// <summary>Pages that one may ask for.</summary>
    public const int PagesMax = 64;

    // Pinned, and not freed by hand: a silo may end while somebody reads into it.
    private readonly byte[] _images = GC.AllocateUninitializedArray<byte>(PagesMax * Layout.PageSize, pinned: true);
    private readonly PageVersion[] _versions = new PageVersion[PagesMax],
        _found = new PageVersion[PagesMax];
    private readonly WakeEvent _wake;
    private int _underWay;

    /// <summary>Wakes the data thread when it is complete.</summary>
    public OldRead(WakeEvent wake) => _wake = wake;

    /// <summary>Their segment.</summary>
    public SegmentId Segment { get; private set; }

    /// <summary>Their extent.</summary>
    public uint Extent { get; private set; }

    /// <summary>The first one, counted from the extent's start.</summary>
    public int First { get; private set; }

    /// <summary>A bit for each one that is wanted.</summary>
    public ulong Wanted { get; private set; }

    /// <summary>At which versions: others needn't be looked for.</summary>
    public Span<PageVersion> Versions => _versions;

    /// <summary>The versions of those whose images were found, (0, 0) for the others.</summary>
    public Span<PageVersion> Found => _found;

    /// <summary>The room for the images of some of them.</summary>
    public Span<byte> Images(int first, int count) => _images.AsSpan(first * Layout.PageSize, count * Layout.PageSize);

    /// <summary>Whether somebody looks still.</summary>
    public bool UnderWay => Volatile.Read(ref _underWay) != 0;

    /// <summary>Whoever looked is through; the data thread is woken.</summary>
    public void Complete()
    {
        Volatile.Write(ref _underWay, 0);
        _wake.Set();
    }

    /// <summary>
    /// Asks for pages of one extent from <paramref name="page"/> on, a bit each, at the <see cref="Versions"/> that
    /// stand here. False: nobody looks now.
    /// </summary>
    public bool TryBegin(IOldPages pages, ulong segment, ulong page, ulong wanted)
    {
        (Segment, Extent, First, Wanted) = (
            new SegmentId(segment),
            (uint)(page / Layout.PagesPerExtent),
            (int)(page % Layout.PagesPerExtent),
            wanted
        );
        Array.Clear(_found);
        Volatile.Write(ref _underWay, 1);
        if (pages.TryBegin(this))
            return true;
        Volatile.Write(ref _underWay, 0);
        return false;
    }
}
