using Rum.Core;

namespace Rum.Pager.Paging;

/// <summary>Maps pages that nobody holds anything for.</summary>
internal sealed unsafe class ZeroPages(
    IPageMapper mapper,
    CacheMemory cache,
    ResidentTable residents,
    PageInstaller installer,
    Evictor evictor,
    PagerCounts counts,
    ulong zeroHash
)
{
    /// <summary>Maps the first of some pages at least. False: there is no room now.</summary>
    internal bool TryMap(Region region, long page, int count)
    {
        if (cache.Unbacked < count || !cache.CanSpare(count) || !mapper.MovesZeroPages && !region.Copies)
            return !region.Copies && FromSlots(region, page, count);
        InPlace(region, page, count);
        return true;
    }

    /// <summary>Zeros that the kernel makes where they belong, out of physical pages that are unused.</summary>
    internal void InPlace(Region region, long page, int count)
    {
        MapOutcome outcome = mapper.Zero(region.AddressOf(page), count, out int done);
        if (outcome == MapOutcome.Exists && done == 0 && region.Poisoned)
        {
            // The mark of an access that was given up.
            mapper.Drop(region.AddressOf(page), 1);
            outcome = mapper.Zero(region.AddressOf(page), count, out done);
        }

        cache.GiveUnbacked(-done);
        for (int i = 0; i < done; i++)
            InstallZero(region, page + i);
        if (outcome == MapOutcome.Exists && done == 0)
            AdoptStranger(region, page);
    }

    /// <summary>
    /// Zeros out of the pool, when the cache is full: one MOVE for as many as there is a run of slots.
    /// </summary>
    private bool FromSlots(Region region, long page, int count)
    {
        if (count > 1 && cache.Free < count)
            evictor.EvictSome(count);
        int slot = cache.Take(count, out int got);
        if (slot < 0)
            return false;
        new Span<byte>(cache.AddressOf(slot), got << Layout.PageShift).Clear();
        int mapped = installer.MoveZeros(region, page, slot, got);
        for (int i = 0; i < mapped; i++)
            InstallZero(region, page + i);
        return true;
    }

    private void InstallZero(Region region, long page)
    {
        PageWord word = region[page];
        int entry = residents.Add(region, page, zeroHash);
        region.Set(page, word.ZeroFill(entry));
        counts.ZeroFills++;
    }

    /// <summary>
    /// A page is mapped that we never mapped (the kernel made it, as after mremap). It is the program's, and dirty by
    /// definition; a physical page is taken off the pool for it, so that the limit still holds.
    /// </summary>
    private void AdoptStranger(Region region, long page)
    {
        if (!cache.TryTakeUnbacked(1))
        {
            mapper.Drop(region.AddressOf(page), 1);
            mapper.Wake(region.AddressOf(page));
            return;
        }

        int entry = residents.Add(region, page, ~zeroHash);
        region.Set(page, region[page].ZeroFill(entry));
        mapper.Wake(region.AddressOf(page));
    }
}
