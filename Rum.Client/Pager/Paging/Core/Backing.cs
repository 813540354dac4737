using System.Runtime.InteropServices;
using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

/// <summary>
/// The second seam of <see cref="PagerCore"/>: where pages are stored. A slot stands for one page of a segment. Page
/// tables, fetches and writes hold references to it.
/// </summary>
internal abstract unsafe class Backing
{
    /// <summary>How many more slots can be assigned.</summary>
    internal abstract int Free { get; }

    internal abstract ref SlotRecord this[int slot] { get; }

    internal abstract (SegmentHandle Segment, long Page) Locate(int slot);

    /// <summary>Whether two slots are consecutive pages of one extent, which one request can carry.</summary>
    internal abstract bool Follows(int slot, int next);

    /// <summary>The silo that a page would be written to, as <see cref="IPageChannel.SiloOf"/> numbers it.</summary>
    internal virtual int SiloOf(AddressSpace space, long page) => 0;

    internal void Share(int slot)
    {
        if (slot >= 0)
            this[slot].References++;
    }

    internal void Release(int slot)
    {
        if (slot >= 0 && --this[slot].References == 0)
            Freed(slot);
    }

    /// <summary>The slot to read a remote page from. The caller adds a reference.</summary>
    internal abstract int Open(AddressSpace space, long page);

    /// <summary>What the entry of a page names in place of its slot once it is remote.</summary>
    internal virtual int AtRest(int slot) => slot;

    /// <summary>A read has ended. Returns its status as the pager must take it.</summary>
    internal abstract PageStatus Read(int slot, PageStatus status, byte* image);

    /// <summary>Whether a page that cannot be read from this slot has another copy by now.</summary>
    internal virtual bool HasOtherCopy(int slot) => false;

    /// <summary>Whether a page that was just fetched keeps its slot.</summary>
    internal abstract bool Keeps(int slot, bool wasZero);

    /// <summary>Whether an evicted page needs no write, and the slot that has it then.</summary>
    internal virtual bool IsStored(AddressSpace space, long page, ulong hash, bool isZero, out int slot)
    {
        slot = PageEntry.NoSlot;
        return false;
    }

    /// <summary>Chooses a slot for each page, which nothing else reads or writes. The caller adds references.</summary>
    internal abstract void Assign(AddressSpace space, ReadOnlySpan<long> pages, Span<int> slots);

    /// <summary>A write has ended.</summary>
    internal abstract WriteEnd Written(int slot, PageStatus status, bool isZero, long waitedNs);

    /// <summary>After <see cref="WriteEnd.Displace"/>: takes a free slot, to which this one forwards.</summary>
    internal virtual int Displace(int slot) => throw new NotSupportedException();

    /// <summary>The last reference to a slot has ended.</summary>
    private protected abstract void Freed(int slot);
}

/// <summary>What the pager knows of a slot that is in use. A job's records count against its memory.</summary>
[StructLayout(LayoutKind.Sequential, Pack = 4)]
internal struct SlotRecord
{
    internal const int NoWrite = -1,
        Forwarded = -2;

    /// <summary>Of its page. If it is forwarded: the new slot, to which it holds a reference.</summary>
    internal ulong Hash;

    // | 31..13 references | 12..0 write - Forwarded |
    private const int WriteBits = 13,
        WriteMask = (1 << WriteBits) - 1;

    private uint _bits;

    internal int References
    {
        readonly get => (int)(_bits >> WriteBits);
        set
        {
            Invariant.Check((uint)value <= uint.MaxValue >> WriteBits);
            _bits = _bits & WriteMask | (uint)value << WriteBits;
        }
    }

    /// <summary>The write of <see cref="PageWriter"/> that has its page, or one of the constants.</summary>
    internal int Write
    {
        readonly get => (int)(_bits & WriteMask) + Forwarded;
        set => _bits = _bits & ~(uint)WriteMask | (uint)(value - Forwarded);
    }
}

/// <summary>What follows from the answer to a write.</summary>
internal enum WriteEnd
{
    /// <summary>The image is no longer needed.</summary>
    Done,
    Retry,

    /// <summary>The page must go to another slot.</summary>
    Displace,
}
