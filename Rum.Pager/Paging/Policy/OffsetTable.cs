using System.Numerics;

namespace Rum.Pager.Paging;

/// <summary>
/// The distances from a scattered fault at which other pages usually fault soon after it: the columns of a row in
/// separate arrays, or strides that are no whole number of pages. A page that was fetched ahead never faults, so the
/// table learns in the first part of each round, and is used only in the rest.
/// </summary>
internal sealed class OffsetTable
{
    internal const int Capacity = 64;

    // "Soon" is within so many faults.
    private const int History = 16;
    private const int LearningFaults = 64,
        RoundFaults = 512;

    // A distance is tried once it has so many votes. Distances that collide cancel each other's.
    private const int VoteBits = 10,
        VotesMin = 3;

    // A page that comes with another costs about a third of a fault, with the page that it displaces.
    private const int HitPercentMin = 33,
        TriesMin = 16;

    private readonly (int Offset, int Votes)[] _votes = new (int, int)[1 << VoteBits];
    private readonly (int Offset, int Tries, int Hits)[] _tried = new (int, int, int)[Capacity];
    private readonly int[] _good = new int[Capacity];

    // The last faults, each with a bit for the distances at which a page was remote then.
    private readonly (AddressSpace? Space, long Page, ulong Remote)[] _history = new (AddressSpace?, long, ulong)[
        History
    ];
    private ulong _used;
    private int _goodCount;
    private int _faults;

    /// <summary>Notes a fault, and returns the distances of the pages to fetch with it, in ascending order.</summary>
    internal ReadOnlySpan<int> After(AddressSpace space, long page)
    {
        _faults = (_faults + 1) % RoundFaults;
        if (_faults < LearningFaults)
        {
            Learn(space, page);
            return [];
        }

        if (_faults == LearningFaults)
            Choose();
        return _good.AsSpan(0, _goodCount);
    }

    private void Learn(AddressSpace space, long page)
    {
        foreach (var (other, earlier, _) in _history)
            if (other == space && Math.Abs(page - earlier) is >= PageBlock.Pages and < int.MaxValue)
                Vote((int)(page - earlier));
        ref var oldest = ref _history[_faults % History];
        foreach (int i in new PageSet(0, oldest.Space is { IsGone: false } ? oldest.Remote : 0))
        {
            _tried[i].Tries++;
            _tried[i].Hits += oldest.Space!.IsRemote(oldest.Page + _tried[i].Offset) ? 0 : 1;
        }

        oldest = (space, page, 0);
        foreach (int i in new PageSet(0, _used))
            oldest.Remote |= space.IsRemote(page + _tried[i].Offset) ? 1UL << i : 0;
    }

    private void Vote(int offset)
    {
        ref var entry = ref _votes[(uint)offset * 0x9E3779B1 >> (32 - VoteBits)];
        entry =
            entry.Offset == offset ? (offset, entry.Votes + 1)
            : entry.Votes > 1 ? (entry.Offset, entry.Votes - 1)
            : (offset, 1);
        if (entry.Votes < VotesMin)
            return;
        entry.Votes = 0;
        Try(offset);
    }

    private void Try(int offset)
    {
        foreach (int i in new PageSet(0, _used))
            if (_tried[i].Offset == offset)
                return;
        if (_used == ulong.MaxValue)
            return;
        int unused = BitOperations.TrailingZeroCount(~_used);
        (_tried[unused], _used) = ((offset, 0, 0), _used | 1UL << unused);
    }

    private void Choose()
    {
        Array.Clear(_history);
        _goodCount = 0;
        foreach (int i in new PageSet(0, _used))
        {
            (int offset, int tries, int hits) = _tried[i];
            if (200 * hits <= tries * HitPercentMin)
                _used &= ~(1UL << i);
            else if (tries >= TriesMin && 100 * hits >= tries * HitPercentMin)
                _good[_goodCount++] = offset;
            _tried[i] = (offset, tries * 3 / 4, hits * 3 / 4);
        }

        _good.AsSpan(0, _goodCount).Sort();
    }
}
