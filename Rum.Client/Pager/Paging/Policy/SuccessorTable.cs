using System.Numerics;
using Rum.Core.Cache;

namespace Rum.Pager.Paging;

/// <summary>
/// Which page missed after which: a program that walks an index or a list again needs pages that lie anywhere, but in
/// the same order. What is fetched for that is mapped at once and its use never seen, so the successor behind it is
/// left out and expected: a link gains trust when that one misses soon, and loses some when it doesn't.
/// </summary>
/// <remarks>Pages are numbered by address. Where their numbers collide the later one has the link.</remarks>
/// <param name="links">A power of two. Each takes 8 bytes.</param>
internal sealed class SuccessorTable(int links)
{
    // Misses within which an expected page has to come.
    private const int Patience = 4;

    // Once may be chance.
    private const int TrustByChance = 1,
        TrustMax = 4;

    private readonly Link[] _links = new Link[links];

    // Of the last misses: the page that is still expected, or 0, and the one that missed.
    private readonly long[] _expected = new long[Patience],
        _missed = new long[Patience];
    private int _oldest;
    private long _last;

    /// <summary>
    /// Notes a miss, after which <see cref="Expect"/> is due. Returns how many absent successors may be fetched.
    /// </summary>
    internal int Missed(PageUse use)
    {
        long page = use.Page;
        if (_expected.AsSpan().IndexOf(page) is >= 0 and int at)
            Judge(at, +1);
        if (TrustIn(_last) == 0)
            LinkOf(_last) = new Link
            {
                Tag = TagOf(_last),
                Distance = (int)(page - _last),
                Block = (byte)(use.Before << 4 | use.After),
            };
        _last = page;
        return Math.Max(TrustIn(page) - TrustByChance, 0);
    }

    /// <summary>What missed after a page, with its block; the page itself if nothing did.</summary>
    internal PageUse After(long page) =>
        LinkOf(page) is var link && link.Tag == TagOf(page)
            ? new(page + link.Distance, link.Block >> 4, link.Block & 0xF)
            : new(page);

    /// <summary>Whether a page's successor has come often enough to be fetched.</summary>
    internal bool IsTrusted(long page) => TrustIn(page) > TrustByChance;

    /// <summary>The first absent successor of the last miss that wasn't fetched; 0: there is none.</summary>
    internal void Expect(long page)
    {
        if (_expected[_oldest] != 0)
            Judge(_oldest, -1);
        (_expected[_oldest], _missed[_oldest]) = (page, _last);
        _oldest = (_oldest + 1) % Patience;
    }

    private void Judge(int at, int change)
    {
        _expected[at] = 0;
        ref Link link = ref LinkOf(_missed[at]);
        if (link.Tag == TagOf(_missed[at]))
            link.Trust = (byte)Math.Clamp(link.Trust + change, 0, TrustMax);
    }

    private int TrustIn(long page) => LinkOf(page).Tag == TagOf(page) ? LinkOf(page).Trust : 0;

    private ref Link LinkOf(long page) => ref _links[page & (_links.Length - 1)];

    private short TagOf(long page) => (short)(page >> BitOperations.Log2((uint)_links.Length));

    private struct Link
    {
        internal int Distance;
        internal short Tag;
        internal byte Trust;

        /// <summary>Four bits of <see cref="PageUse.Before"/>, above four of <see cref="PageUse.After"/>.</summary>
        internal byte Block;
    }
}
