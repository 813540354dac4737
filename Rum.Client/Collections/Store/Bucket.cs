using System.Runtime.InteropServices;

namespace Rum.Collections;

/// <summary>
/// A local copy of a bucket's page: a stamp, then slots with linear probing that wraps around. A slot starts with its
/// key's tag, the upper 32 bits of the hash, which is never 0. Some slots always stay empty, so every probe ends.
/// </summary>
internal readonly ref struct Bucket(Span<byte> page, int slotBytes)
{
    internal const int TagBytes = sizeof(uint);

    private readonly int _slotBytes = slotBytes;

    internal Span<byte> Page { get; } = page;

    internal int Slots { get; } = SlotsOf(slotBytes);

    /// <summary>The entries at which a bucket is split.</summary>
    internal static int LimitOf(int slotBytes) => SlotsOf(slotBytes) * 4 / 5;

    /// <summary>Differs from the stamps of other kinds of page.</summary>
    internal static ulong StampOf(uint epoch) => 0xB0C4E7UL << 32 | epoch;

    internal int HomeOf(uint tag) => (int)((ulong)(tag * 0x9E3779B1u) * (uint)Slots >> 32);

    internal int After(int slot) => slot + 1 == Slots ? 0 : slot + 1;

    internal int OffsetOf(int slot) => SegmentPages.StampBytes + slot * _slotBytes;

    internal uint TagAt(int slot) => MemoryMarshal.Read<uint>(Page[OffsetOf(slot)..]);

    /// <summary>What follows the tag.</summary>
    internal Span<byte> EntryAt(int slot) => Page.Slice(OffsetOf(slot) + TagBytes, _slotBytes - TagBytes);

    /// <summary>Gives an empty slot the tag, and returns it.</summary>
    internal int Add(uint tag)
    {
        int slot = HomeOf(tag);
        while (TagAt(slot) != 0)
            slot = After(slot);
        MemoryMarshal.Write(Page[OffsetOf(slot)..], tag);
        return slot;
    }

    /// <summary>Empties a slot, and moves later entries back so that no probe meets a gap.</summary>
    internal void Remove(int gap)
    {
        for (int slot = After(gap); TagAt(slot) != 0; slot = After(slot))
        {
            if (Distance(HomeOf(TagAt(slot)), slot) < Distance(gap, slot))
                continue;
            Page.Slice(OffsetOf(slot), _slotBytes).CopyTo(Page[OffsetOf(gap)..]);
            gap = slot;
        }
        Page.Slice(OffsetOf(gap), _slotBytes).Clear();
    }

    private static int SlotsOf(int slotBytes) => (SegmentPages.PageBytes - SegmentPages.StampBytes) / slotBytes;

    private int Distance(int from, int to) => to >= from ? to - from : to - from + Slots;
}
