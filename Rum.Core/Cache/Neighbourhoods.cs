using System.Numerics;

namespace Rum.Core.Cache;

/// <summary>
/// How many pages come along with one that is fetched: a block of 1, 2, 4 or 8, at a multiple of its size. Learned for
/// each piece of memory by trials: now and then only a half of the block is mapped, and the other half fetched but left
/// unmapped, so that its first use is a fault that is seen. Where the other half is mostly used while it is here, the
/// whole is worth one fault.
/// </summary>
/// <remarks>Pages are numbered by address. Pieces share what is learned where their numbers collide.</remarks>
public sealed class Neighbourhoods
{
    /// <summary>Blocks have at most two to the power of so many pages.</summary>
    public const int OrderMax = 3;

    /// <summary>
    /// A trial ends when as many pages were evicted as this part of the cache has. Whatever is used at random is used,
    /// too, before all pages have gone once; but only what is used together is used soon.
    /// </summary>
    public const int TrialPart = 4;

    private const int AreaShift = 9,
        Areas = 1 << 10;

    // The second where fewer than half of the neighbours have been used.
    private const int TrialEvery = 12,
        HopelessEvery = 64,
        Hopeless = 128;

    // Chances are of 256. The larger the other half, the likelier is it that some page of it is used, and the more
    // there is that isn't.
    private const int AtFirst = 192,
        Learns = 10;

    // Blocks that are many times smaller than the cache: else they take the place of what is used.
    private const int CacheShift = 6;

    private static ReadOnlySpan<byte> Worth => [166, 166, 208];

    private readonly byte[] _used = new byte[Areas * OrderMax];
    private readonly byte[] _turns = new byte[Areas];

    // What was learned of all: an area that is new begins with it, since it may be behind before a trial in it ends.
    private readonly byte[] _overall = new byte[OrderMax];
    private readonly bool[] _known = new bool[Areas];
    private readonly int _most;

    /// <summary>Nothing is known yet. Blocks have at most two to the power of <paramref name="most"/> pages.</summary>
    public Neighbourhoods(int most)
    {
        _most = Math.Min(most, OrderMax);
        Array.Fill(_overall, (byte)AtFirst);
    }

    /// <summary>The largest order that suits a cache.</summary>
    public static int MostFor(int cachePages) =>
        Math.Clamp(BitOperations.Log2((uint)cachePages) - CacheShift, 0, OrderMax);

    /// <summary>
    /// The order of the block to fetch and map for a fault on <paramref name="page"/>. <paramref name="trial"/>: the
    /// order of the block beside it, in the next larger one, that is to be fetched and left unmapped, and then judged;
    /// -1: none.
    /// </summary>
    public int OrderOf(long page, out int trial)
    {
        trial = -1;
        if (_most == 0)
            return 0;
        int area = AreaOf(page),
            order = 0;
        if (!_known[area])
        {
            _known[area] = true;
            _overall.CopyTo(_used, area * OrderMax);
        }

        while (order < _most && _used[(area * OrderMax) + order] >= Worth[order])
            order++;
        int turn = ++_turns[area];
        if (turn % (order == 0 && _used[area * OrderMax] < Hopeless ? HopelessEvery : TrialEvery) != 0)
            return order;
        // By turns whether less would do, and whether more would.
        trial = turn / TrialEvery % 2 == 0 && order > 0 ? order - 1 : Math.Min(order, _most - 1);
        return Math.Min(order, trial);
    }

    /// <summary>What became of a trial: whether a page of the block was used before its end.</summary>
    public void Judge(long page, int trial, bool used)
    {
        Learn(ref _used[(AreaOf(page) * OrderMax) + trial], used);
        Learn(ref _overall[trial], used);
    }

    private static void Learn(ref byte chance, bool used) =>
        chance = (byte)(chance + (((used ? 255 : 0) - chance) / Learns));

    private static int AreaOf(long page) => (int)((ulong)(page >> AreaShift) * 0x9E3779B97F4A7C15 >> 54);
}
