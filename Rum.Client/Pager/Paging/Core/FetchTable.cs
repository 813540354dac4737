using System.Runtime.InteropServices;

namespace Rum.Pager.Paging;

/// <summary>The fetches of a <see cref="PageReader"/>: unused, held, and due to be looked at.</summary>
internal sealed class FetchTable
{
    internal const int Capacity = 1 << PageEntry.FetchBits;

    // The entry that was used last is taken first, so most are never touched.
    private readonly BlockFetch[] _fetches = new BlockFetch[Capacity];
    private readonly Stack<int> _unused = new(Capacity);
    private readonly List<int> _held = new(FetchLimits.ScansMax);

    /// <summary>Every fetch has a lower index.</summary>
    internal int End { get; private set; }

    internal int Used => End - _unused.Count;

    internal int Held => _held.Count;

    /// <summary>In the order in which they became due.</summary>
    internal List<int> Due { get; } = new(Capacity);

    internal ref BlockFetch this[int index] => ref _fetches[index];

    internal int Take(AddressSpace space, PageSet pages)
    {
        int index = _unused.Count > 0 ? _unused.Pop() : End++;
        ref BlockFetch fetch = ref _fetches[index];
        (fetch.Space, fetch.First, fetch.Pages, fetch.Pending) = (space, pages.First, pages.Bits, pages.Bits);
        (fetch.Use, fetch.RetryNs, fetch.Status) = (fetch.Use % int.MaxValue + 1, 0, default);
        fetch.Failed = fetch.Zeros = fetch.Offered = fetch.Touched = fetch.Lead = 0;
        return index;
    }

    internal void MakeDue(int index)
    {
        if (!_fetches[index].IsDue)
            Due.Add(index);
        _fetches[index].IsDue = true;
    }

    /// <summary>Removes the fetch at a position of <see cref="Due"/>. It ends if it has no page left.</summary>
    internal void EndTurn(int position)
    {
        int index = Due[position];
        Due.RemoveAt(position);
        _fetches[index].IsDue = false;
        if (_fetches[index].Pending != 0)
            return;
        _fetches[index].Space = null!;
        _unused.Push(index);
    }

    /// <summary>The oldest held fetch gives way if there are too many.</summary>
    internal void Hold(int index, int most)
    {
        if (_held.Count >= most)
            DropOldestHeld();
        _held.Add(index);
        _fetches[index].IsHeld = true;
    }

    /// <summary>Returns whether the fetch was held.</summary>
    internal bool Release(int index)
    {
        if (!_fetches[index].IsHeld)
            return false;
        _held.RemoveAt(CollectionsMarshal.AsSpan(_held).IndexOf(index));
        _fetches[index].IsHeld = false;
        MakeDue(index);
        return true;
    }

    internal void DropOldestHeld()
    {
        _fetches[_held[0]].Failed = ulong.MaxValue;
        Release(_held[0]);
    }
}
