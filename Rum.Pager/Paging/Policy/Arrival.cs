namespace Rum.Pager.Paging;

/// <summary>How a page comes to be mapped.</summary>
internal enum Arrival : byte
{
    /// <summary>The pager expects its use.</summary>
    Guessed,

    /// <summary>A thread or a pin waited for it.</summary>
    Demanded,

    /// <summary>As a part of a huge page, which is to leave whole.</summary>
    Huge,

    /// <summary>The program announced its use (rum_prefetch).</summary>
    Announced,
}
