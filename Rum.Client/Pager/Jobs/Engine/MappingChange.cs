namespace Rum.Pager.Jobs;

internal enum ChangeKind
{
    Discard,
    Unmap,
    Remap,
}

/// <summary>What a process has done to a range of its pages.</summary>
/// <param name="To">For <see cref="ChangeKind.Remap"/>: where the first page is now.</param>
internal readonly record struct MappingChange(ChangeKind Kind, long First, long Count, long To = 0)
{
    internal long End => First + Count;

    /// <summary>The same change of only some of its pages.</summary>
    internal MappingChange Part(long first, long end) =>
        new(Kind, first, end - first, Kind == ChangeKind.Remap ? To + first - First : 0);

    /// <summary>Whether it takes pages out of a range.</summary>
    internal bool Empties(long first, long count) => First < first + count && first < End;

    /// <summary>Whether it brings pages into a range.</summary>
    internal bool Fills(long first, long count) => Kind == ChangeKind.Remap && To < first + count && first < To + Count;
}
