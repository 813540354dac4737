namespace Rum.Grains.Maps.Store;

/// <summary>One page of entries: those whose hash ends with the <see cref="Depth"/> bits of a suffix.</summary>
internal sealed class Bucket(int number, int page, ulong suffix, int depth)
{
    /// <summary>Its place in the order of creation.</summary>
    public int Number => number;

    public int Page => page;

    public ulong Suffix => suffix;

    public int Depth { get; set; } = depth;

    /// <summary>Its page while a batch uses it.</summary>
    public byte[]? Image { get; set; }

    /// <summary>The same array, until any thread evicts it.</summary>
    public byte[]? Cached { get; set; }

    public bool IsDirty { get; set; }

    /// <summary>Whether the running batch created it, so that nothing refers to its page yet.</summary>
    public bool IsNew { get; set; }

    /// <summary>No entry expires earlier, once its page has been read.</summary>
    public long ExpiresMs { get; set; } = long.MaxValue;

    public BucketPage Entries => new(Image!);

    public bool Owns(ulong hash) => (hash & ((1UL << Depth) - 1)) == suffix;
}
