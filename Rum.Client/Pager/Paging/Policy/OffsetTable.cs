using System.Numerics;

namespace Rum.Pager.Paging;

/// <summary>
/// The distances from a scattered fault at which other pages usually fault soon after it: the columns of a row in
/// separate arrays, or strides that are no whole number of pages. A page that was fetched ahead never faults, so each
/// fault leaves out a few distances to test them. That measures what a distance adds to all the others.
/// </summary>
internal sealed class OffsetTable
{
    internal const int Capacity = 64;

    // "Soon" is within so many faults.
    private const int History = 16;

    // A distance is tested at one fault in so many, and judged after each round.
    private const int TestEvery = 16,
        RoundFaults = 256;

    // A distance is tried once it has so many votes. Distances that collide cancel each other's.
    private const int TableBits = 10,
        VotesMin = 3;

    // A page that comes with another costs about this part of a fault, with the page that it displaces.
    private const int HitPercentMin = 20,
        TestsMin = 16;

    private readonly (int Offset, int Votes)[] _votes = new (int, int)[1 << TableBits];
    private readonly (int Offset, int Tests, int Hits)[] _tried = new (int, int, int)[Capacity];
    private readonly long[] _history = new long[History];
    private readonly int[] _chosen = new int[Capacity];

    // The pages that were left out, each with the index of its distance and the number of its fault.
    private readonly (long Page, int Index, uint Fault)[] _tests = new (long, int, uint)[1 << TableBits];

    // A bit for each distance that is tried, and for those of them that pay.
    private ulong _used,
        _good;
    private uint _faults;

    /// <summary>Notes a fault, and returns the distances of the pages to fetch with it, in ascending order.</summary>
    internal ReadOnlySpan<int> After(AddressSpace space, long page)
    {
        Learn(space.Origin + page);
        int count = 0;
        foreach (int i in new PageSet(0, _used))
        {
            long other = page + _tried[i].Offset;
            if ((HashOf(_faults) + i) % TestEvery != 0)
            {
                if ((_good >> i & 1) != 0)
                    _chosen[count++] = _tried[i].Offset;
            }
            else if (space.IsRemote(other))
            {
                _tests[HashOf(space.Origin + other)] = (space.Origin + other, i, _faults);
                _tried[i].Tests++;
            }
        }

        _chosen.AsSpan(0, count).Sort();
        return _chosen.AsSpan(0, count);
    }

    private static int HashOf(long value) => (int)((uint)value * 0x9E3779B1 >> (32 - TableBits));

    private void Learn(long page)
    {
        if (_tests[HashOf(page)] is var test && test.Page == page && _faults - test.Fault < History)
            _tried[test.Index].Hits++;
        for (int i = 0; _faults % RoundFaults < RoundFaults / TestEvery && i < History; i++)
            if (Math.Abs(page - _history[i]) is >= PageBlock.Pages and < int.MaxValue)
                Vote((int)(page - _history[i]));
        _history[++_faults % History] = page;
        if (_faults % RoundFaults == 0)
            Judge();
    }

    private void Vote(int offset)
    {
        ref var entry = ref _votes[HashOf(offset)];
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

    private void Judge()
    {
        _good = 0;
        foreach (int i in new PageSet(0, _used))
        {
            (int offset, int tests, int hits) = _tried[i];
            if (200 * hits <= tests * HitPercentMin)
                _used &= ~(1UL << i);
            else if (tests >= TestsMin && 100 * hits >= tests * HitPercentMin)
                _good |= 1UL << i;
            _tried[i] = (offset, tests - (tests + 2) / 4, hits - (hits + 2) / 4);
        }
    }
}
