namespace Rum.Grains.Maps.Store;

/// <summary>One page of entries: those whose hash ends with the <see cref="Depth"/> bits of a suffix.</summary>
internal sealed class Bucket(int number, int page, ulong suffix, int depth)
{
    /// <summary>Its place in the split log.</summary>
    public int Number { get; set; } = number;

    public int Page { get; set; } = page;

    public ulong Suffix => suffix;

    public int Depth { get; set; } = depth;

    /// <summary>Its page while a batch uses it.</summary>
    public byte[]? Image { get; set; }

    /// <summary>The same array, until any thread evicts it.</summary>
    public byte[]? Cached { get; set; }

    public bool IsDirty { get; set; }

    /// <summary>Whether the running batch created, merged or moved it, so that it is written before the log.</summary>
    public bool IsNew { get; set; }

    /// <summary>What its entries take of its page, once that has been read.</summary>
    public int UsedBytes { get; set; }

    /// <summary>Its values are stored below this page, once its page has been read.</summary>
    public int ValuesEnd { get; set; }

    /// <summary>No entry expires earlier, once its page has been read.</summary>
    public long ExpiresMs { get; set; } = long.MaxValue;

    public BucketPage Entries => new(Image!);

    /// <summary>Extends its bounds to an entry.</summary>
    public void Cover(Entry entry)
    {
        ExpiresMs = Math.Min(ExpiresMs, entry.ExpiresMs);
        for (int piece = entry.Shape.Pieces - 1; piece >= 0; piece--)
            ValuesEnd = Math.Max(ValuesEnd, entry.PieceAt(piece).End);
    }

    public bool Owns(ulong hash) => (hash & ((1UL << Depth) - 1)) == suffix;
}
