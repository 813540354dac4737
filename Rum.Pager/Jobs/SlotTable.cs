using System.Numerics;
using System.Runtime.InteropServices;
using Rum.Core;

namespace Rum.Pager.Jobs;

/// <summary>
/// The pages of the job's segment, used as a swap device uses its slots. A slot is written once and stays unchanged
/// while anything refers to it, so processes that were forked share it.
/// </summary>
internal sealed unsafe class SlotTable : IDisposable
{
    internal const int NoWrite = -1;

    private const int WordBits = 64;

    // So many words are searched for a long run before a short one will do.
    private const int SearchWords = 64;

    private Slot* _slots;
    private ulong* _free;
    private int _cursor;

    internal int Capacity { get; private set; }

    internal int Free { get; private set; }

    /// <summary>Of what the slot holds.</summary>
    internal ref ulong HashOf(int slot) => ref _slots[slot].Hash;

    /// <summary>The buffer that holds the slot's page until the silos have it, or <see cref="NoWrite"/>.</summary>
    internal ref int WriteOf(int slot) => ref _slots[slot].Write;

    /// <summary>Adds free slots, up to a capacity that is a multiple of 64.</summary>
    internal void Grow(int capacity)
    {
        if (capacity <= Capacity)
            return;
        _slots = (Slot*)NativeMemory.Realloc(_slots, (nuint)capacity * (nuint)sizeof(Slot));
        _free = (ulong*)NativeMemory.Realloc(_free, (nuint)(capacity / WordBits * sizeof(ulong)));
        new Span<ulong>(_free + Capacity / WordBits, (capacity - Capacity) / WordBits).Fill(ulong.MaxValue);
        Free += capacity - Capacity;
        Capacity = capacity;
    }

    /// <summary>
    /// Takes up to <paramref name="wanted"/> adjacent slots, at most 64, with one reference each. One must be free.
    /// </summary>
    internal int Take(int wanted, out int count)
    {
        Invariant.Check(Free > 0);
        int words = Capacity / WordBits,
            best = 0,
            first = 0;
        for (int looked = 0; best < wanted && (best == 0 || looked < SearchWords); looked++)
        {
            int length = LongestRun(_free[_cursor], wanted, out int bit);
            if (length > best)
                (best, first) = (length, _cursor * WordBits + bit);
            if (best < wanted)
                _cursor = (_cursor + 1) % words;
        }

        count = best;
        _free[first / WordBits] &= ~(ulong.MaxValue >> (WordBits - count) << first);
        Free -= count;
        new Span<Slot>(_slots + first, count).Fill(new Slot { References = 1, Write = NoWrite });
        return first;
    }

    internal void Share(int slot)
    {
        if (slot != PageEntry.NoSlot)
            _slots[slot].References++;
    }

    internal void Release(int slot)
    {
        if (slot == PageEntry.NoSlot)
            return;
        Invariant.Check(_slots[slot].References > 0);
        if (--_slots[slot].References > 0)
            return;
        _free[slot / WordBits] |= 1UL << slot;
        Free++;
    }

    public void Dispose()
    {
        NativeMemory.Free(_slots);
        NativeMemory.Free(_free);
    }

    private static int LongestRun(ulong word, int most, out int bit)
    {
        int length = 0;
        bit = 0;
        for (; word != 0 && length < most; word &= word >> 1, length++)
            bit = BitOperations.TrailingZeroCount(word);
        return length;
    }

    private struct Slot
    {
        internal ulong Hash;
        internal int References;
        internal int Write;
    }
}
