using Rum.Core;

namespace Rum.Pager.Paging;

/// <summary>
/// The fetches: unused ones, those that wait for a slot or for the channel, in a queue, and those that changed since
/// their pages were last mapped.
/// </summary>
internal sealed class FetchTable
{
    private const int Count = 1024;

    private readonly PageFetch[] _fetches = new PageFetch[Count];
    private readonly int[] _queue = new int[Count];
    private readonly int[] _changed = new int[Count];
    private int _unused = -1;
    private int _head;
    private int _changedCount;

    internal FetchTable()
    {
        for (int f = Count - 1; f >= 0; f--)
            Release(f);
    }

    /// <summary>What is fetched ahead or for pins leaves so many to threads that touch a page.</summary>
    internal static int ForTouches => Count / 4;

    internal Span<PageFetch> All => _fetches;

    /// <summary>How many are unused.</summary>
    internal int Unused { get; private set; }

    /// <summary>How many are in the queue.</summary>
    internal int Queued { get; private set; }

    /// <summary>The first of the queue.</summary>
    internal int First => _queue[_head];

    internal ref PageFetch this[int fetch] => ref _fetches[fetch];

    /// <summary>
    /// What the channel is told for a fetch: names this use of the entry, so that a late answer isn't taken for a new
    /// one's. The top bit is clear.
    /// </summary>
    internal ulong CookieOf(int fetch) => (ulong)(_fetches[fetch].Use & int.MaxValue) << 32 | (uint)fetch;

    /// <summary>A fetch of pages; -1: all are in use. Its region stays until its release.</summary>
    internal int Take(Region region, long first, int count)
    {
        int fetch = _unused;
        if (fetch < 0)
            return -1;
        ref PageFetch f = ref _fetches[fetch];
        _unused = f.Next;
        Unused--;
        uint use = f.Use + 1;
        f = new PageFetch
        {
            Region = region,
            First = first,
            Count = count,
            Slot = -1,
            Stream = -1,
            Next = -1,
            Use = use,
        };
        region.Busy++;
        return fetch;
    }

    /// <summary>A fetch has ended. Returns its region, which is one user less busy.</summary>
    internal Region? Release(int fetch)
    {
        ref PageFetch f = ref _fetches[fetch];
        Region? region = f.Region;
        f.Count = 0;
        f.Region = null;
        f.Next = _unused;
        _unused = fetch;
        Unused++;
        return region;
    }

    internal void Enqueue(int fetch)
    {
        _fetches[fetch].Queued = true;
        _queue[(_head + Queued++) % Count] = fetch;
    }

    /// <summary>Takes the first of the queue out.</summary>
    internal void Dequeue()
    {
        _fetches[First].Queued = false;
        _head = (_head + 1) % Count;
        Queued--;
    }

    /// <summary>Something came for a fetch.</summary>
    internal void MarkChanged(int fetch)
    {
        ref PageFetch f = ref _fetches[fetch];
        if (f.Changed)
            return;
        f.Changed = true;
        _changed[_changedCount++] = fetch;
    }

    /// <summary>
    /// One for which something came, the last first: guesses are mapped before the page that wakes the program, which
    /// may take the pager's CPU.
    /// </summary>
    internal bool TryTakeChanged(out int fetch)
    {
        fetch = -1;
        if (_changedCount == 0)
            return false;
        fetch = _changed[--_changedCount];
        _fetches[fetch].Changed = false;
        return true;
    }
}
