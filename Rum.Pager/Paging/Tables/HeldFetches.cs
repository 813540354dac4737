namespace Rum.Pager.Paging;

/// <summary>Windows that somebody waits for and whose answers keep coming: they are mapped as wholes.</summary>
internal sealed class HeldFetches(FetchTable fetches)
{
    private const int Most = 16;

    // A held window is mapped as far as it came when no answer came for so long.
    private const long GapNs = 20_000;

    private readonly int[] _held = new int[Most];

    internal int Count { get; private set; }

    /// <summary>When the first of them has waited long enough.</summary>
    internal long DeadlineNs
    {
        get
        {
            long due = long.MaxValue;
            for (int i = 0; i < Count; i++)
                due = Math.Min(due, fetches[_held[i]].ArrivedNs + GapNs);
            return due;
        }
    }

    /// <summary>False: there are too many.</summary>
    internal bool TryAdd(int fetch, long nowNs)
    {
        fetches[fetch].ArrivedNs = nowNs;
        if (Count == Most)
            return false;
        fetches[fetch].Held = true;
        _held[Count++] = fetch;
        return true;
    }

    internal void Remove(int fetch)
    {
        fetches[fetch].Held = false;
        int at = Array.IndexOf(_held, fetch, 0, Count);
        _held[at] = _held[--Count];
    }

    /// <summary>One that has waited long enough, held no more.</summary>
    internal bool TryTakeLate(long nowNs, out int fetch)
    {
        for (int i = Count - 1; i >= 0; i--)
        {
            fetch = _held[i];
            if (nowNs - fetches[fetch].ArrivedNs < GapNs)
                continue;
            Remove(fetch);
            return true;
        }

        fetch = -1;
        return false;
    }
}
