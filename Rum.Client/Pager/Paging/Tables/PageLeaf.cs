using System.Runtime.CompilerServices;

namespace Rum.Pager.Paging;

/// <summary>What one <see cref="PageTable"/> has for 2 MiB.</summary>
internal unsafe struct PageLeaf
{
    internal const int BlockCount = PageTable.LeafPages / PageBlock.Pages;

    internal LeafEntries* Entries;
    internal BlockArray Blocks;

    [InlineArray(BlockCount)]
    internal struct BlockArray
    {
        private PageBlock _first;
    }
}

/// <summary>
/// Holds one reference to each slot, however many tables share it. A shared one has no page in transit.
/// </summary>
internal unsafe struct LeafEntries
{
    /// <summary>Active: entries that are local or have a slot.</summary>
    internal int Sharers,
        Local,
        Used,
        InTransit,
        Active;

    /// <summary>Each entry's difference (exclusive or) from the table's blank one.</summary>
    internal fixed ulong Bits[PageTable.LeafPages];
}

/// <summary>The memory of a table's leaves, by their number.</summary>
internal unsafe interface ILeafIndex
{
    /// <summary>Null for none.</summary>
    PageLeaf* this[long number] { get; }

    /// <summary>The first number in a range that has a leaf; -1 if there is none.</summary>
    long Next(long number, long last);

    /// <summary>Adds a leaf with the entries of a parent, or with zeroed ones for null.</summary>
    PageLeaf* Add(long number, LeafEntries* shared);

    /// <summary>Gives a leaf its own copy of its entries.</summary>
    void Unshare(PageLeaf* leaf) => throw new NotSupportedException();

    /// <summary>Takes over the entries of a leaf that is about to be removed, to release their slots later.</summary>
    bool TryRetire(LeafEntries* entries) => false;

    /// <summary>Frees a leaf, and its entries unless they are shared.</summary>
    void Remove(long number);
}
