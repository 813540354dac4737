using System.Numerics;

namespace Rum.Pager.Paging;

// A huge page comes by several fetches and is mapped by one move when all have come. Where anything else happens to one
// of them they go on as ordinary windows, and the machine splits the page.
internal sealed partial class Fetcher
{
    /// <summary>Fetches of a huge page.</summary>
    internal const int HugeParts = 8;

    // For each huge slot. Invariant: while a fetch IsOfHuge, all parts of its slot are in use and are so, too.
    private readonly int[] _parts = new int[HugeSlots.Count * HugeParts];

    /// <summary>
    /// Asks for the absent pages of a huge page, into the huge slot given, ahead of a stream. There must be fetches for
    /// it. Returns how many of the pages at its front were asked for; the other slots are given back.
    /// </summary>
    internal int StartHuge(Region region, long first, int slot, int stream)
    {
        Span<int> parts = PartsOf(slot);
        int size = cache.Huge.Size / HugeParts,
            begun = 0;
        for (; begun < HugeParts; begun++)
        {
            int fetch = parts[begun] = StartInto(region, first + (begun * size), size, slot + (begun * size));
            if (fetch < 0)
                break;
            ref PageFetch f = ref fetches[fetch];
            (f.Stream, f.Ahead, f.Evictions) = (stream, true, counts.Evictions);
            ahead.Add(fetch);
        }

        for (int k = (begun + 1) * size; k < cache.Huge.Size; k++)
            cache.Give(slot + k);
        foreach (int fetch in parts[..begun])
            fetches[fetch].IsOfHuge = begun == HugeParts;
        return begun * size;
    }

    /// <summary>The pages that are mapped with those of a fetch.</summary>
    internal (long First, int Count) WindowOf(in PageFetch f) =>
        f.IsOfHuge ? (fetches[PartsOf(f.Slot)[0]].First, cache.Huge.Size) : (f.First, f.Count);

    private Span<int> PartsOf(int slot) => _parts.AsSpan(cache.Huge.IndexOf(slot) * HugeParts, HugeParts);

    /// <summary>Maps the huge page that a slot is in if all of it has come and somebody waits for any of it.</summary>
    private void MapHuge(int slot)
    {
        Span<int> parts = PartsOf(slot);
        bool wanted = false,
            whole = true;
        foreach (int fetch in parts)
        {
            ref PageFetch f = ref fetches[fetch];
            wanted |= f.Wanted != 0;
            whole &= f.Arrived == f.All && f.Gone == 0;
        }

        if (!wanted || !whole)
            return;
        ref PageFetch front = ref fetches[parts[0]];
        installer.MoveRun(front.Region!, front.First, front.Slot, cache.Huge.Size);
        foreach (int fetch in parts)
        {
            ref PageFetch f = ref fetches[fetch];
            NoteMapped(ref f, 0, f.Count);
            if (f.Wanted != 0)
                Served(ref f, BitOperations.PopCount(f.Wanted));
            (f.Wanted, f.Gone, f.IsOfHuge) = (0, f.All, false);
            if (!f.Changed)
                EndFetch(fetch);
        }
    }

    /// <summary>The parts of a huge page go on each by itself; those that are waited for are looked at.</summary>
    private void Separate(int slot)
    {
        foreach (int fetch in PartsOf(slot))
        {
            ref PageFetch f = ref fetches[fetch];
            f.IsOfHuge = false;
            if (f.Wanted != 0)
                fetches.MarkChanged(fetch);
        }
    }
}
