using System.Runtime.InteropServices;

namespace Rum.Collections;

/// <summary>
/// Byte strings of any length, for entries that do not fit a slot. A short one takes the smallest cell that holds it. A
/// long one is cut into pieces of a page, and the list of their addresses is stored as a string in turn.
/// </summary>
internal readonly struct BlobStore(SegmentPages pages, PageMap map)
{
    internal const int PieceBytes = SegmentPages.PageBytes - SegmentPages.StampBytes;

    private const int CellBits = 6;

    /// <summary>The most pages that <see cref="Add"/> takes.</summary>
    internal static int PagesFor(int bytes) => bytes <= PieceBytes ? 1 : PiecesOf(bytes) + PagesFor(ListBytes(bytes));

    /// <summary>Returns its address.</summary>
    internal long Add(ReadOnlySpan<byte> blob, uint epoch)
    {
        if (blob.Length <= PieceBytes)
        {
            (int page, int cell) = map.TakeCell(CellsFor(blob.Length), epoch);
            pages.Write(page, OffsetOf(cell, blob.Length), blob);
            return (long)page << CellBits | (uint)cell;
        }
        long[] list = new long[PiecesOf(blob.Length)];
        for (int i = 0; i < list.Length; i++)
            list[i] = Add(blob[Piece(i, blob.Length)], epoch);
        return Add(MemoryMarshal.AsBytes(list.AsSpan()), epoch);
    }

    /// <summary>False: a page is absent, or an address is not one. Freed cells give other bytes.</summary>
    internal bool TryRead(long address, Span<byte> blob, ref Fetch fetch)
    {
        if (blob.Length <= PieceBytes)
        {
            (long page, int cell) = (address >> CellBits, CellOf(address));
            return page > 0
                && page < pages.Count
                && cell < CellsFor(blob.Length)
                && pages.Read((int)page, OffsetOf(cell, blob.Length), blob, ref fetch);
        }
        long[] list = new long[PiecesOf(blob.Length)];
        bool read = TryRead(address, MemoryMarshal.AsBytes(list.AsSpan()), ref fetch);
        for (int i = 0; read && i < list.Length; i++)
            read = TryRead(list[i], blob[Piece(i, blob.Length)], ref fetch);
        return read;
    }

    internal void Free(long address, int bytes)
    {
        if (bytes <= PieceBytes)
        {
            map.Free((int)(address >> CellBits), CellOf(address));
            return;
        }
        long[] list = new long[PiecesOf(bytes)];
        var fetch = new Fetch(waits: true);
        TryRead(address, MemoryMarshal.AsBytes(list.AsSpan()), ref fetch);
        Free(address, ListBytes(bytes));
        foreach (long piece in list)
            Free(piece, 0);
    }

    // Few sizes, so that freed cells are used again.
    private static int CellsFor(int bytes) =>
        (PieceBytes / Math.Max(bytes, 1)) switch
        {
            >= PageMap.CellsMax => PageMap.CellsMax,
            >= 16 and var cells => cells & -8,
            var cells => cells,
        };

    private static int OffsetOf(int cell, int bytes) => SegmentPages.StampBytes + cell * (PieceBytes / CellsFor(bytes));

    private static int CellOf(long address) => (int)address & (PageMap.CellsMax - 1);

    private static int PiecesOf(int bytes) => (bytes - 1) / PieceBytes + 1;

    private static int ListBytes(int bytes) => PiecesOf(bytes) * sizeof(long);

    private static Range Piece(int i, int bytes) => (i * PieceBytes)..Math.Min((i + 1) * PieceBytes, bytes);
}

/// <summary>What a slot holds of an entry that is stored elsewhere, its key followed by its value.</summary>
[StructLayout(LayoutKind.Sequential, Pack = 4)]
internal readonly record struct BlobSlot(long Address, ulong Checksum, int KeyBytes, int ValueBytes)
{
    internal int Bytes => KeyBytes + ValueBytes;
}
