using System.Numerics;
using Rum.Core;

namespace Rum.Pager.Files;

/// <summary>
/// The free units of a directory's segment. Runs are powers of two and lie at multiples of their size, so that two
/// halves that are free are one again (buddies). The lowest that is free goes first: the segment then stays small.
/// </summary>
internal sealed class RunSpace
{
    private readonly SortedSet<uint>[] _free;

    /// <summary>2^<paramref name="order"/> units, all free.</summary>
    public RunSpace(int order)
    {
        _free = new SortedSet<uint>[order + 1];
        for (int i = 0; i <= order; i++)
            _free[i] = [];
        _free[order].Add(0);
    }

    /// <summary>Takes 2^<paramref name="order"/> units; false: there are none side by side.</summary>
    public bool TryTake(int order, out uint first)
    {
        int best = -1;
        for (int i = order; i < _free.Length; i++)
            if (_free[i].Count > 0 && (best < 0 || _free[i].Min < _free[best].Min))
                best = i;
        first = best < 0 ? 0 : _free[best].Min;
        return best >= 0 && TryTakeAt(first, order);
    }

    /// <summary>Takes these very units; false: not all of them are free, or there are no such.</summary>
    public bool TryTakeAt(uint first, int order)
    {
        if ((uint)order >= (uint)_free.Length || (first & ((1u << order) - 1)) != 0)
            return false;
        for (int i = order; i < _free.Length; i++)
        {
            uint block = first & ~((1u << i) - 1);
            if (!_free[i].Remove(block))
                continue;
            // The halves that are not wanted stay free.
            while (i > order)
            {
                uint half = 1u << --i;
                bool upper = (first & half) != 0;
                _free[i].Add(upper ? block : block + half);
                if (upper)
                    block += half;
            }
            return true;
        }
        return false;
    }

    /// <summary>Gives units back, as they were taken.</summary>
    public void Give(uint first, int order)
    {
        for (; order < _free.Length - 1 && _free[order].Remove(first ^ (1u << order)); order++)
            first &= ~(1u << order);
        Invariant.Check(_free[order].Add(first));
    }

    /// <summary>Units that are free.</summary>
    public long Free
    {
        get
        {
            long units = 0;
            for (int i = 0; i < _free.Length; i++)
                units += (long)_free[i].Count << i;
            return units;
        }
    }
}
