using System.Diagnostics.CodeAnalysis;
using Rum.Core;

namespace Rum.Silo.StateMachine;

/// <summary>
/// Records by numbers of which the council's count (<see cref="KeyOwner.Counted"/>) is given once and rises: that is
/// their order, whosever they are. One that is removed leaves a gap, and half of the table at most is gaps: so a
/// million of them take little more than they are, and who reads them in pieces goes on behind a number without a look
/// at what lies before it.
/// </summary>
internal sealed class NumberedTable<T>
    where T : class
{
    private const int LengthMin = 16;

    // Both in the order of the places; null: a gap.
    private ulong[] _places = new ulong[LengthMin];
    private T?[] _records = new T?[LengthMin];
    private int _end;

    public int Count { get; private set; }

    public IEnumerable<ulong> Keys => From(0).Select(static it => it.Number);

    public IEnumerable<T> Values => From(0).Select(static it => it.Record);

    /// <summary>What the table is ordered by: a number with the count in front of its owner.</summary>
    public static ulong PlaceOf(ulong number) => ulong.RotateLeft(number, 64 - KeyOwner.CountBits);

    /// <summary>Throws where there is none.</summary>
    public T this[ulong number] =>
        GetValueOrDefault(number) ?? throw new KeyNotFoundException($"there is no {typeof(T).Name} {number}");

    public bool ContainsKey(ulong number) => GetValueOrDefault(number) is not null;

    public bool TryGetValue(ulong number, [NotNullWhen(true)] out T? record) =>
        (record = GetValueOrDefault(number)) is not null;

    public T? GetValueOrDefault(ulong number)
    {
        int at = Find(number);
        return at >= 0 ? _records[at] : null;
    }

    /// <summary>
    /// Enters a record behind all others; one whose number doesn't follow theirs breaks an invariant.
    /// </summary>
    public void Add(ulong number, T record) => Invariant.Check(TryAdd(number, record));

    /// <summary>The same; false: its number doesn't follow theirs.</summary>
    public bool TryAdd(ulong number, T record)
    {
        ulong place = PlaceOf(number);
        if (_end > 0 && place <= _places[_end - 1])
            return false;
        if (_end == _places.Length)
            Fit(Count + 1);
        (_places[_end], _records[_end]) = (place, record);
        _end++;
        Count++;
        return true;
    }

    public bool Remove(ulong number) => Remove(number, out _);

    public bool Remove(ulong number, [NotNullWhen(true)] out T? record)
    {
        int at = Find(number);
        record = at >= 0 ? _records[at] : null;
        if (record is null)
            return false;
        _records[at] = null;
        Count--;
        if (Count < _end / 2 && _end > LengthMin)
            Fit(Count);
        return true;
    }

    /// <summary>Those behind a number, in their order. The table must not change meanwhile.</summary>
    public IEnumerable<(ulong Number, T Record)> After(ulong number)
    {
        int at = Find(number);
        return From(at >= 0 ? at + 1 : ~at);
    }

    private IEnumerable<(ulong Number, T Record)> From(int at)
    {
        for (; at < _end; at++)
            if (_records[at] is { } record)
                yield return (ulong.RotateRight(_places[at], 64 - KeyOwner.CountBits), record);
    }

    private int Find(ulong number) => Array.BinarySearch(_places, 0, _end, PlaceOf(number));

    // Without gaps, and with room for as many again.
    private void Fit(int count)
    {
        int length = Math.Max(LengthMin, checked(count * 2));
        ulong[] places = new ulong[length];
        var records = new T?[length];
        int end = 0;
        foreach ((ulong number, T record) in From(0))
            (places[end], records[end++]) = (PlaceOf(number), record);
        (_places, _records, _end) = (places, records, end);
    }
}
