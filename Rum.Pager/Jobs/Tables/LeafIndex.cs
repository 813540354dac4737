namespace Rum.Pager.Jobs;

/// <summary>
/// A sparse, ordered map from the number of a 2 MiB range to a pointer. It has one directory for each GiB that is used,
/// so a reservation costs nothing.
/// </summary>
internal sealed class LeafIndex
{
    private const int Shift = 9,
        Mask = (1 << Shift) - 1;

    // Sorted, and parallel to each other.
    private readonly List<long> _numbers = [];
    private readonly List<nint[]> _directories = [];
    private int _last;

    /// <summary>0 for none.</summary>
    internal nint this[long number]
    {
        get => Find(number) is >= 0 and var at ? _directories[at][number & Mask] : 0;
        set
        {
            int at = Find(number);
            if (at < 0)
            {
                _numbers.Insert(at = ~at, number >> Shift);
                _directories.Insert(at, new nint[1 << Shift]);
            }
            _directories[at][number & Mask] = value;
            if (value != 0 || _directories[at].AsSpan().ContainsAnyExcept(0))
                return;
            _numbers.RemoveAt(at);
            _directories.RemoveAt(at);
        }
    }

    /// <summary>The first number from this one on that has a pointer; -1 if there is none.</summary>
    internal long Next(long number)
    {
        int found = Find(number);
        for (int at = found < 0 ? ~found : found; at < _numbers.Count; at++)
        {
            int from = at == found ? (int)(number & Mask) : 0;
            if (_directories[at].AsSpan(from).IndexOfAnyExcept(0) is >= 0 and var offset)
                return (_numbers[at] << Shift) + from + offset;
        }
        return -1;
    }

    // The index of a number's directory, or the complement of where it belongs.
    private int Find(long number) =>
        (uint)_last < (uint)_numbers.Count && _numbers[_last] == number >> Shift
            ? _last
            : _last = _numbers.BinarySearch(number >> Shift);
}
