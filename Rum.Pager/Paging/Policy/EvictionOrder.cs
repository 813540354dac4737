using System.Numerics;
using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

/// <summary>
/// Which page goes next. A page stays for a round of the cache, twice as many for each degree of its heat
/// (<see cref="RefaultHistory"/>), and the one whose time ends first goes: GreedyDual, with a queue for each heat, so
/// that no step depends on the cache's size. A page on probation has a queue of its own and goes after a short while,
/// before all others. Whether a page can go, and how, is the evictor's matter, which says what came of it. Pages are
/// numbers from 1 on, below a bound; pinned ones are in no queue.
/// </summary>
/// <remarks>
/// Each silo has a queue too, of pages that were seen to be changed while it took no more writes, so that nobody looks
/// at them again before it does.
/// </remarks>
internal sealed class EvictionOrder
{
    private const int Probation = RefaultHistory.Probation;
    private const int Heats = Probation + 1;
    private const int Queues = Heats + IPageChannel.SilosMax;
    private const int None = -1;

    // Of the cache: as many pages must have come since.
    private const int RestPart = 8;

    // Probation ends when so many pages have come since: time to use a window or two of a scan.
    private const int ProbationPart = 16,
        ProbationMin = 32;

    // The queues' ends come after the pages: doubly linked rings.
    private readonly Link[] _links;
    private readonly int _ends;
    private readonly int _probation;
    private ulong _waiting;
    private uint _came;
    private uint _round;

    /// <summary>An order of pages below <paramref name="bound"/>.</summary>
    internal EvictionOrder(int bound)
    {
        _ends = bound;
        _probation = Math.Max(bound / ProbationPart, ProbationMin);
        _links = new Link[bound + Queues];
        for (int i = bound; i < _links.Length; i++)
            _links[i].Next = _links[i].Previous = i;
    }

    /// <summary>The page that may go next, wherever else others wait; 0: there is none.</summary>
    internal int First
    {
        get
        {
            int passing = Oldest(Probation),
                first = 0;
            if (passing != 0 && CameSince(passing) >= _probation)
                return passing;
            // Of two that are due in one round the hotter came earlier.
            for (int heat = RefaultHistory.HeatMax; heat >= 0; heat--)
                if (Oldest(heat) is var page and not 0 && (first == 0 || RoundsLeft(page) < RoundsLeft(first)))
                    first = page;
            return first != 0 ? first : passing;
        }
    }

    /// <summary>
    /// The page to look at next: one that waits for a silo which has room for a write now, else the first that may go;
    /// 0: there is none.
    /// </summary>
    internal int Choose(ReadOnlySpan<int> writesAt, int writesMax)
    {
        for (ulong silos = _waiting; silos != 0; silos &= silos - 1)
        {
            int silo = BitOperations.TrailingZeroCount(silos),
                oldest = Oldest(Heats + silo);
            if (oldest == 0)
                _waiting &= ~(1UL << silo);
            else if (writesAt[silo] < writesMax)
                return oldest;
        }

        return First;
    }

    /// <summary>
    /// Whether a neighbour may go before its turn, along with a page: it has been here for a while, and is in its last
    /// round, or on probation like that one.
    /// </summary>
    internal bool MayGoWith(int page, int neighbour) =>
        _links[page].Queue == Probation
            ? _links[neighbour].Queue == Probation && CameSince(neighbour) >= _probation / 2
            : _links[neighbour].Queue is >= 0 and < Probation
                && CameSince(neighbour) >= _ends / RestPart
                && RoundsLeft(neighbour) <= 1;

    /// <summary>A page came, or is pinned no more.</summary>
    internal void Add(int page, int heat = 0) => Append(page, heat, 1 << heat);

    /// <summary>A page is evicted; returns its heat.</summary>
    internal int Evict(int page)
    {
        int queue = _links[page].Queue;
        EndTurn(page);
        return queue is >= 0 and < Heats ? queue : 0;
    }

    /// <summary>A page went, or is pinned. Nothing happens if it was in no queue.</summary>
    internal void Remove(int page)
    {
        if (_links[page].Queue == None)
            return;
        (int next, int previous) = (_links[page].Next, _links[page].Previous);
        _links[previous].Next = next;
        _links[next].Previous = previous;
        _links[page].Queue = None;
    }

    /// <summary>The page couldn't go now: its time begins anew.</summary>
    internal void PutLast(int page)
    {
        if (_links[page].Queue == None)
            return;
        Add(page, Evict(page));
    }

    /// <summary>The page is changed, and its silo takes no writes now.</summary>
    internal void PutAside(int page, int silo)
    {
        EndTurn(page);
        Append(page, Heats + silo, 0);
        _waiting |= 1UL << silo;
    }

    /// <summary>The silo has the page as it was: it needs to wait no longer.</summary>
    internal void Written(int page)
    {
        if (_links[page].Queue >= Heats)
            PutLast(page);
    }

    private int Oldest(int queue) => _links[_ends + queue].Next is var page && page < _ends ? page : 0;

    private uint CameSince(int page) => _came - _links[page].Came;

    private int RoundsLeft(int page) => (int)(_links[page].Due - _round);

    // Time passes by turns only, not by pages that go early, pass through or are freed.
    private void EndTurn(int page)
    {
        if (_links[page].Queue != Probation && page == First)
            _round = _links[page].Due;
        Remove(page);
    }

    private void Append(int page, int queue, int rounds)
    {
        int end = _ends + queue,
            last = _links[end].Previous;
        _links[page] = new Link
        {
            Queue = queue,
            Previous = last,
            Next = end,
            Came = ++_came,
            Due = _round + (uint)rounds,
        };
        _links[last].Next = page;
        _links[end].Previous = page;
    }

    private struct Link
    {
        internal int Next;
        internal int Previous;

        // So that a link which was never touched is in no queue.
        internal int Queue
        {
            readonly get => field + None;
            set => field = value - None;
        }

        /// <summary>How many pages had come when it did.</summary>
        internal uint Came;

        /// <summary>The round in which it goes.</summary>
        internal uint Due;
    }
}
