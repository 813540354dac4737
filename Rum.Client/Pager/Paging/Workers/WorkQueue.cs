using System.Numerics;
using Rum.Core;

namespace Rum.Pager.Paging;

/// <summary>A bounded queue from one thread to another, without locks.</summary>
internal sealed class WorkQueue<T>(int capacity)
{
    // Each position has a pair of cache lines to itself.
    private const int Added = 32,
        Removed = 64;

    private readonly T[] _items = new T[BitOperations.RoundUpToPowerOf2((uint)capacity)];
    private readonly int[] _positions = new int[Removed + Added];

    internal int Count => Volatile.Read(ref _positions[Added]) - Volatile.Read(ref _positions[Removed]);

    internal int Room => _items.Length - Count;

    /// <summary>For the consumer, if there is an item.</summary>
    internal ref readonly T First => ref _items[_positions[Removed] & (_items.Length - 1)];

    internal void Add(params ReadOnlySpan<T> items)
    {
        Invariant.Check(items.Length <= Room);
        int position = _positions[Added];
        foreach (ref readonly T item in items)
            _items[position++ & (_items.Length - 1)] = item;
        Volatile.Write(ref _positions[Added], position);
    }

    internal void RemoveFirst() => Volatile.Write(ref _positions[Removed], _positions[Removed] + 1);

    /// <summary>Removes as many items as fit, and returns their number.</summary>
    internal int MoveTo(Span<T> items)
    {
        (int position, int count) = (_positions[Removed], Math.Min(Count, items.Length));
        foreach (ref T item in items[..count])
            item = _items[position++ & (_items.Length - 1)];
        if (count > 0)
            Volatile.Write(ref _positions[Removed], position);
        return count;
    }
}
