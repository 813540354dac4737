using Rum.Core.Ring;
using Rum.Core.Wire;

namespace Rum.Core.Snapshots;

/// <summary>The pages of an extent that are stored in one file.</summary>
/// <param name="File">The number of the snapshot that wrote the file.</param>
/// <param name="Position">Where the extent's first block starts. All its blocks but the last are full.</param>
/// <param name="Runs">Which of the pages in those blocks are still current, counted from 0 in file order.</param>
internal readonly record struct SavedPiece(ulong File, long Position, (ushort First, ushort Count)[] Runs)
{
    public int Pages => Runs.Sum(static run => run.Count);
}

/// <summary>Where the pages of an extent are. Pages that no piece has are zeros.</summary>
/// <param name="Digest">The sum of <see cref="DigestOf"/> over its pages; 0 in files before version 3.</param>
/// <param name="Pieces">At most one for each file; none if the extent was lost at the snapshot point.</param>
internal sealed record SavedExtent(ulong Digest, SavedPiece[] Pieces)
{
    public static SavedExtent Lost { get; } = new(0, []);

    public bool IsLost => Pieces.Length == 0;

    public int Pages => Pieces.Sum(static piece => piece.Pages);

    /// <summary>A version identifies a page's contents, so equal sums mean equal extents.</summary>
    public static ulong DigestOf(int page, PageVersion version) =>
        StableHash.Mix(StableHash.Mix(StableHash.Mix((ulong)page + 1), version.Token), version.Sequence);
}

/// <summary>
/// The index of a version 3 file. It locates every page of the silo's part, in this file or in an earlier one, so a
/// reader needs nothing from an earlier file but the blocks themselves.
/// </summary>
internal static class SnapshotIndex
{
    /// <summary>The most files over which a part is spread.</summary>
    public const int FilesMax = 32;

    public static void Write(ref SpanWriter to, ulong snapshot, IReadOnlyDictionary<(ulong, uint), SavedExtent> extents)
    {
        to.U64(snapshot);
        to.U32((uint)extents.Count);
        foreach (((ulong segment, uint number), SavedExtent extent) in extents)
        {
            to.U64(segment);
            to.U32(number);
            to.U64(extent.Digest);
            to.U8((byte)extent.Pieces.Length);
            foreach (SavedPiece piece in extent.Pieces)
            {
                to.Var(snapshot - piece.File);
                to.Var((ulong)(piece.Position / SnapshotFormat.Block));
                to.Var((ulong)piece.Runs.Length);
                int end = 0;
                foreach ((ushort first, ushort count) in piece.Runs)
                {
                    to.Var((ulong)(first - end));
                    to.Var(count);
                    end = first + count;
                }
            }
        }
    }

    /// <summary>Reads an index; null if it is invalid or belongs to another snapshot.</summary>
    public static Dictionary<(ulong Segment, uint Extent), SavedExtent>? Read(ReadOnlySpan<byte> body, ulong snapshot)
    {
        var from = new SpanReader(body);
        if (from.U64() != snapshot)
            return null;
        var extents = new Dictionary<(ulong, uint), SavedExtent>();
        for (int left = from.Count(8 + 4 + 8 + 1); left > 0 && !from.Failed; left--)
        {
            (ulong segment, uint number, ulong digest) = (from.U64(), from.U32(), from.U64());
            var pieces = new SavedPiece[from.UpTo(FilesMax)];
            for (int i = 0; i < pieces.Length; i++)
                pieces[i] = ReadPiece(ref from, snapshot);
            extents[(segment, number)] = pieces.Length == 0 ? SavedExtent.Lost : new SavedExtent(digest, pieces);
        }
        return from.Failed || from.Remaining != 0 ? null : extents;
    }

    private static SavedPiece ReadPiece(ref SpanReader from, ulong snapshot)
    {
        (ulong back, ulong block, ulong count) = (from.Var(), from.Var(), from.Var());
        if (
            back > snapshot
            || block > long.MaxValue / 2 / SnapshotFormat.Block
            || count is 0 or > Layout.PagesPerExtent
        )
            from.Fail();
        var runs = new (ushort, ushort)[from.Failed ? 0 : count];
        ulong end = 0;
        for (int i = 0; i < runs.Length && !from.Failed; i++)
        {
            (ulong gap, ulong pages) = (from.Var(), from.Var());
            if (gap > Layout.PagesPerExtent || pages is 0 or > Layout.PagesPerExtent)
                from.Fail();
            runs[i] = ((ushort)(end + gap), (ushort)pages);
            end += gap + pages;
            if (end > Layout.PagesPerExtent)
                from.Fail();
        }
        return new SavedPiece(snapshot - back, (long)block * SnapshotFormat.Block, runs);
    }
}
