namespace Rum.Pager.Paging;

/// <summary>
/// Runs of slots behind all others, each at the address of a huge page. One is taken as a whole, and can be again when
/// each of its slots has come back as a hole.
/// </summary>
internal sealed class HugeSlots
{
    /// <summary>As many as there are streams.</summary>
    internal const int Count = 8;

    // Two of them are the most that a cache lets be fetched ahead.
    private const int CacheMin = 32;

    private readonly int[] _taken = new int[Count];
    private readonly int _first;

    /// <summary>Behind <paramref name="others"/> slots that begin at the page <paramref name="start"/>.</summary>
    internal HugeSlots(int size, long start, int others)
    {
        Size = size;
        _first = size == 0 ? int.MaxValue : others + (int)(-(start + others) & (size - 1));
    }

    /// <summary>Slots in each; 0: there are none.</summary>
    internal int Size { get; }

    /// <summary>Slots that aren't holes.</summary>
    internal int Taken { get; private set; }

    /// <summary>The <see cref="Size"/> for a cache on a machine with such huge pages.</summary>
    internal static int SizeFor(int cachePages, int hugePages) => cachePages >= CacheMin * hugePages ? hugePages : 0;

    /// <summary>The slots that they need, with those that are skipped for their alignment.</summary>
    internal static int SlotsFor(int size) => (Count + 1) * size;

    internal bool Has(int slot) => slot >= _first;

    /// <summary>Which of them a slot is in.</summary>
    internal int IndexOf(int slot) => (slot - _first) / Size;

    /// <summary>The first slot of one that is all holes; -1: there is none.</summary>
    internal int Take()
    {
        int index = Array.IndexOf(_taken, 0);
        if (index < 0)
            return -1;
        _taken[index] = Size;
        Taken += Size;
        return _first + (index * Size);
    }

    /// <summary>So many slots of one are holes again.</summary>
    internal void GiveHoles(int slot, int count)
    {
        _taken[IndexOf(slot)] -= count;
        Taken -= count;
    }
}
