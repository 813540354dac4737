using Rum.Core;

namespace Rum.Grains.Maps.Store;

/// <summary>
/// How a value's pages are divided into pieces of consecutive pages, a stored format. The default is an inline value.
/// The number of pieces depends only on the length, so moving a value never changes the size of its entry.
/// </summary>
internal readonly record struct ValueShape(int Pages, int PiecePages)
{
    /// <summary>A scattered value of up to so many pages fits into any free pages.</summary>
    public const int PiecesMax = 128;

    public int Pieces => Pages == 0 ? 0 : (Pages + PiecePages - 1) / PiecePages;

    public static ValueShape Of(int valueBytes, bool scattered)
    {
        int pages = (int)Layout.PagesFor(valueBytes);
        return new(pages, scattered ? (pages + PiecesMax - 1) / PiecesMax : pages);
    }

    public int PagesOf(int piece) => Math.Min(PiecePages, Pages - (piece * PiecePages));
}
