namespace Rum.Pager.Paging;

/// <summary>Deliberate defects, which the lost-update stress must catch before its verdict counts.</summary>
internal enum PagerDefect
{
    /// <summary>None.</summary>
    None,

    /// <summary>A page is absent as soon as it is moved out, before its write is acknowledged.</summary>
    AbsentAtMoveOut,

    /// <summary>The dirty hash has 4 bits.</summary>
    ShortHash,
}
