using Rum.Core;
using Rum.Core.Cache;
using Rum.Pager.Linux;

namespace Rum.Pager.Paging;

/// <summary>A region of this process as an address space. Its pages are numbered from its start.</summary>
internal sealed unsafe class RegionMemory(
    Region region,
    IPageMapper mapper,
    CacheMemory cache,
    PageRemover remover,
    RegionOpener opener
) : IProcessMemory
{
    // Longer runs are moved also where single pages are copied faster.
    private const int CopiedRunMax = 8;

    public bool HasMoved => true;

    internal Region Region => region;

    public int Install(long page, byte* images, int count)
    {
        nint address = region.AddressOf(page);
        int frame = cache.FrameOf(images),
            done = 0;
        MapOutcome outcome = MapOutcome.Busy;
        // A frame that is moved must be backed again, which costs as much as the copy.
        if (!region.Copies && cache.Spare < count && !(mapper.CopiesFaster && count <= CopiedRunMax))
        {
            outcome = mapper.MoveIn(address, frame, count, out done);
            cache.GiveHoles(frame, done);
        }

        if (done > 0)
            return Mapped(page, done, outcome);
        done = Allocate(address, images, Math.Min(count, cache.Room), out outcome);
        for (int i = 0; i < done; i++)
            cache.GiveFrame(frame + i);
        return Mapped(page, done, outcome);
    }

    public int FillZeros(long page, int count)
    {
        if (region.Copies || mapper.MovesZeroPages && cache.Spare >= count)
            return Mapped(page, Allocate(region.AddressOf(page), null, count, out MapOutcome outcome), outcome);
        int frame = cache.TakeFrames(count, out count);
        new Span<byte>(cache.AddressOf(frame), count << Layout.PageShift).Clear();
        int filled = Install(page, cache.AddressOf(frame), count);
        for (int i = Math.Max(filled, 0); i < count; i++)
            cache.GiveFrame(frame + i);
        return filled;
    }

    public int Refill(long page) =>
        mapper.Zero(region.AddressOf(page), 1, out _) == MapOutcome.Done ? 1 : -PagerNative.Eexist;

    public ulong Reach(long first) =>
        (ulong)first < (ulong)region.Pages && region.Owns(first)
            ? PageSet.Run(0, (int)Math.Min(region.Pages - first, PageBlock.Pages))
            : 0;

    public bool IsOneMapping(long page, long count) => true;

    /// <summary>An object of just over a page, such as a database page with its header, is used whole.</summary>
    public PageUse UseOf(long page, int offset)
    {
        nint address = region.AddressOf(page);
        return
            opener.BlockAt?.Invoke(address + offset)
                is (nint start, > Layout.PageSize and <= 2 * Layout.PageSize and int bytes)
            ? new(
                page,
                (int)-((start - address) >> Layout.PageShift),
                (int)Layout.PagesFor(start + bytes - address) - 1
            )
            : new(page);
    }

    public int Unprotect(long page, int count)
    {
        if (count > 1 || !region[page].IsLocal)
            return -PagerNative.Enoent;
        mapper.Protect(region.AddressOf(page), false);
        return 0;
    }

    public void Wake(long page) => mapper.Wake(region.AddressOf(page));

    public void Poison(long page)
    {
        region.Poisoned = true;
        mapper.Poison(region.AddressOf(page));
    }

    public void BeginBatch(ReadOnlySpan<long> pages) => remover.Remove(region, pages);

    public PageOutcome OutcomeOf(int index) => remover[index].Outcome;

    public byte* ImageOf(int index) => cache.AddressOf(remover[index].Frame);

    public ulong? HashOf(int index) => remover[index].Hash;

    public void EndBatch() { }

    // Has the kernel allocate pages, with copies of images or with zeros for null. Returns how many.
    private int Allocate(nint address, byte* images, int count, out MapOutcome outcome)
    {
        cache.TakeUnbacked(count);
        outcome = Map(address, images, count, out int done);
        // What stands there is the mark of a fault that was given up.
        if (done == 0 && outcome == MapOutcome.Exists && region.Poisoned)
        {
            mapper.Drop(address, 1);
            outcome = Map(address, images, count, out done);
        }

        // The kernel has made a page by itself, as after mremap. It is the program's, and counts from now on.
        if (done == 0 && outcome == MapOutcome.Exists)
        {
            mapper.Wake(address);
            done = 1;
        }

        cache.GiveUnbacked(count - done);
        return done;
    }

    private MapOutcome Map(nint address, byte* images, int count, out int done) =>
        images == null ? mapper.Zero(address, count, out done) : mapper.CopyIn(address, images, count, out done);

    private int Mapped(long page, int count, MapOutcome outcome)
    {
        Invariant.Check(count > 0 || outcome == MapOutcome.Replaced);
        region.Shared.MarkPresent(page, count);
        return count > 0 ? count : -PagerNative.Enoent;
    }
}
