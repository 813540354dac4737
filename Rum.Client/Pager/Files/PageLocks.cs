using System.Numerics;
using Rum.Core;

namespace Rum.Pager.Files;

/// <summary>
/// The pages that are being written: at most one write of a page is under way, else the silos would keep either, and a
/// write of a part of it could lose what another wrote beside it.
/// </summary>
internal sealed class PageLocks
{
    // Pages that have one place together, a bit each.
    private const int Together = 64;

    // Open addressing, linear probing; twice as many places as writes.
    private readonly ulong[] _keys;
    private readonly ulong[] _taken;
    private readonly int _mask;

    /// <summary>For so many writes at a time.</summary>
    public PageLocks(int max)
    {
        _keys = new ulong[BitOperations.RoundUpToPowerOf2((uint)max * 2)];
        _taken = new ulong[_keys.Length];
        _mask = _keys.Length - 1;
    }

    /// <summary>Places in use; 0: no page is taken.</summary>
    public int Count { get; private set; }

    /// <summary>
    /// Takes consecutive pages, <paramref name="count"/> at most; returns how many were free from the first on, 0 where
    /// that one is taken.
    /// </summary>
    public int Take(SegmentId segment, long page, int count)
    {
        ulong key = KeyOf(segment, page),
            wanted = BitsOf(page, count);
        int at = Start(key);
        while (_keys[at] != 0 && _keys[at] != key)
            at = (at + 1) & _mask;
        // Those before the first that is taken.
        if ((_taken[at] & wanted) is var others and not 0)
            wanted &= (others & (~others + 1)) - 1;
        if (wanted == 0)
            return 0;
        if (_keys[at] == 0)
        {
            Invariant.Check(Count < _keys.Length / 2);
            _keys[at] = key;
            Count++;
        }
        _taken[at] |= wanted;
        return BitOperations.PopCount(wanted);
    }

    /// <summary>Gives back what <see cref="Take"/> took.</summary>
    public void Give(SegmentId segment, long page, int count)
    {
        ulong key = KeyOf(segment, page);
        int hole = Start(key);
        while (_keys[hole] != key)
            hole = (hole + 1) & _mask;
        _taken[hole] &= ~BitsOf(page, count);
        if (_taken[hole] != 0)
            return;
        // Those behind move up, unless they would come before their start.
        for (int at = (hole + 1) & _mask; _keys[at] != 0; at = (at + 1) & _mask)
        {
            if (((at - Start(_keys[at])) & _mask) < ((at - hole) & _mask))
                continue;
            (_keys[hole], _taken[hole]) = (_keys[at], _taken[at]);
            hole = at;
        }
        (_keys[hole], _taken[hole]) = (0, 0);
        Count--;
    }

    // Never 0. Two blocks may have one: then pages wait for others, and nothing else.
    private static ulong KeyOf(SegmentId segment, long page) =>
        (segment.Value * 0x9E3779B97F4A7C15) ^ ((ulong)(page / Together) << 1) ^ 1 | 1UL << 63;

    private static ulong BitsOf(long page, int count)
    {
        int first = (int)(page % Together);
        return ulong.MaxValue >> (Together - Math.Min(count, Together - first)) << first;
    }

    private int Start(ulong key) => (int)((key * 0x9E3779B97F4A7C15) >> 40) & _mask;
}
