using System.Runtime.InteropServices;
using Rum.Pager.Paging;

namespace Rum.Pager.Jobs;

/// <summary>
/// The leaves of a whole process, which relatives may share. It has one directory for each GiB that is used,
/// so a reservation costs nothing.
/// </summary>
internal sealed unsafe class SparseLeaves(RetiredLeaves? retired = null) : ILeafIndex
{
    private const int Shift = 9,
        Mask = (1 << Shift) - 1;

    // Sorted, and parallel to each other.
    private readonly List<long> _numbers = [];
    private readonly List<nint[]> _directories = [];
    private int _last;

    public PageLeaf* this[long number] =>
        Find(number) is >= 0 and var at ? (PageLeaf*)_directories[at][number & Mask] : null;

    public PageLeaf* Add(long number, LeafEntries* shared)
    {
        int at = Find(number);
        if (at < 0)
        {
            _numbers.Insert(at = ~at, number >> Shift);
            _directories.Insert(at, new nint[1 << Shift]);
        }

        var leaf = (PageLeaf*)NativeMemory.Alloc((nuint)sizeof(PageLeaf));
        leaf->Entries = shared != null ? shared : (LeafEntries*)NativeMemory.AllocZeroed((nuint)sizeof(LeafEntries));
        _directories[at][number & Mask] = (nint)leaf;
        return leaf;
    }

    public void Unshare(PageLeaf* leaf)
    {
        var copy = (LeafEntries*)NativeMemory.Alloc((nuint)sizeof(LeafEntries));
        *copy = *leaf->Entries;
        copy->Sharers = 0;
        leaf->Entries->Sharers--;
        leaf->Entries = copy;
    }

    public bool TryRetire(LeafEntries* entries)
    {
        if (retired is null)
            return false;
        entries->Sharers++;
        retired.Add(entries);
        return true;
    }

    public void Remove(long number)
    {
        PageLeaf* leaf = this[number];
        if (leaf->Entries->Sharers-- == 0)
            NativeMemory.Free(leaf->Entries);
        NativeMemory.Free(leaf);
        int at = Find(number);
        _directories[at][number & Mask] = 0;
        if (_directories[at].AsSpan().ContainsAnyExcept(0))
            return;
        _numbers.RemoveAt(at);
        _directories.RemoveAt(at);
    }

    public long Next(long number, long last)
    {
        int found = Find(number);
        for (int at = found < 0 ? ~found : found; at < _numbers.Count; at++)
        {
            int from = at == found ? (int)(number & Mask) : 0;
            if (_directories[at].AsSpan(from).IndexOfAnyExcept(0) is >= 0 and var offset)
                return (_numbers[at] << Shift) + from + offset is var next && next <= last ? next : -1;
        }
        return -1;
    }

    // The index of a number's directory, or the complement of where it belongs.
    private int Find(long number) =>
        (uint)_last < (uint)_numbers.Count && _numbers[_last] == number >> Shift
            ? _last
            : _last = _numbers.BinarySearch(number >> Shift);
}
