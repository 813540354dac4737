using Rum.Core;

namespace Rum.Pager.Paging;

/// <summary>
/// Takes pages of one block away from this process. A page stays if it is pinned or held, if I/O may be writing to it,
/// if its last write is still under way, or if it has changed and its silo takes no more writes.
/// </summary>
internal sealed unsafe class PageRemover(
    IPageMapper mapper,
    CacheMemory cache,
    SegmentBacking backing,
    PageWriter writer,
    PageHash hash,
    IoGuard guard
)
{
    private PerPage<(PageOutcome Outcome, int Frame, ulong Hash)> _results;

    // How many more changed pages may leave with this batch.
    private int _writes;

    /// <summary>The pages that <see cref="IoGuard"/> has claimed and protected; null if the batch is not its.</summary>
    internal PageSet? Guarded { get; set; }

    /// <summary>What became of a page of the last batch. One that has changed is in a frame.</summary>
    internal (PageOutcome Outcome, int Frame, ulong Hash) this[int index] => _results[index];

    /// <summary>Looks at a local page. One that is found changed is not looked at again.</summary>
    internal bool IsUnchanged(Region region, long page)
    {
        ulong stored = backing.HashOf(region[page]);
        if (
            region.ReadOnly
            || stored != SegmentBacking.Changed && hash.Of(mapper.View(region.AddressOf(page))) == stored
        )
            return true;
        backing[backing.SlotOf(region, page)].Hash = SegmentBacking.Changed;
        return false;
    }

    internal void Remove(Region region, ReadOnlySpan<long> pages)
    {
        _writes = writer.LeftFor(writer.IsIdle ? 0 : backing.SiloOf(region.Space, pages[0]));
        for (int i = 0, gone; i < pages.Length; i += Math.Max(gone, 1))
        {
            int most = region is { Copies: true, ReadOnly: false } ? 1 : pages.Length - i,
                count = 0;
            while (count < most && pages[i + count] == pages[i] + count && TryClaim(region, pages[i] + count))
                count++;
            _results[i].Outcome = PageOutcome.Kept;
            gone =
                count == 0 ? 0
                : region.ReadOnly ? Drop(region, pages[i], count, i)
                : region.Copies ? CopyOut(region, pages[i], i)
                : guard.MayMove() ? MoveOut(region, pages[i], count, i)
                : 0;
            if (Guarded is null)
                region.Shared.MarkPresent(pages[i] + gone, count - gone);
        }
    }

    private bool TryClaim(Region region, long page) =>
        !backing.IsWriting(region[page])
        && (_writes > 0 || IsUnchanged(region, page))
        && (Guarded is { } claimed ? (claimed.Bits & PageSet.Of(page).Bits) != 0 : region.Shared.TryClaim(page));

    private int Drop(Region region, long page, int count, int index)
    {
        mapper.Drop(region.AddressOf(page), count);
        cache.GiveUnbacked(count);
        ((Span<(PageOutcome, int, ulong)>)_results).Slice(index, count).Fill((PageOutcome.Unchanged, 0, 0));
        return count;
    }

    private int MoveOut(Region region, long page, int count, int index)
    {
        for (int gone = 0; gone < count; gone++)
        {
            gone += MoveRun(region, page + gone, count - gone, index + gone, out MapOutcome end);
            if (end != MapOutcome.Protected || CopyOut(region, page + gone, index + gone) == 0)
                return gone;
        }

        return count;
    }

    private int MoveRun(Region region, long page, int count, int index, out MapOutcome end)
    {
        int frame = cache.TakeHoles(count, out count);
        end = mapper.MoveOut(frame, region.AddressOf(page), count, out int done);
        // The program gave the page to the kernel (madvise), and so asked for zeros here and at the silo.
        if (end == MapOutcome.Missing)
            mapper.BackSlots(frame + done++, 1);
        cache.GiveHoles(frame + done, count - done);
        byte* images = mapper.ViewSlots(frame, done);
        for (int i = 0; i < done; i++)
        {
            ulong found = hash.Of(images + (i << Layout.PageShift));
            PageOutcome outcome = Judge(region, page + i, found);
            _results[index + i] = (outcome, frame + i, found);
            if (outcome == PageOutcome.Unchanged)
                cache.GiveFrame(frame + i);
            else if (outcome == PageOutcome.Kept)
                Invariant.Check(region.Space.Memory.Install(page + i, cache.AddressOf(frame + i), 1) == 1);
        }

        return done;
    }

    private int CopyOut(Region region, long page, int index)
    {
        nint address = region.AddressOf(page);
        if (Guarded is null)
            mapper.Protect(address, true);
        byte* image = guard.MayCopy() ? mapper.View(address) : null;
        ulong found = image == null ? 0 : hash.Of(image);
        PageOutcome outcome = image == null ? PageOutcome.Kept : Judge(region, page, found);
        if (outcome == PageOutcome.Kept)
        {
            if (Guarded is null)
                mapper.Protect(address, false);
            return 0;
        }

        int frame = 0;
        if (outcome == PageOutcome.Moved)
            CacheRoom.Copy(cache.AddressOf(frame = cache.TakeFrames(1, out _)), image);
        Drop(region, page, 1, index);
        _results[index] = (outcome, frame, found);
        mapper.Wake(address);
        return 1;
    }

    // Nobody can store into the page now.
    private PageOutcome Judge(Region region, long page, ulong found) =>
        found == backing.HashOf(region[page]) ? PageOutcome.Unchanged
        : _writes-- > 0 ? PageOutcome.Moved
        : PageOutcome.Kept;
}
