namespace Rum.Pager.Paging;

/// <summary>Why a page is mapped.</summary>
internal enum Arrival : byte
{
    /// <summary>The pager expects its use.</summary>
    Guessed,

    /// <summary>A thread or a pin waited for it.</summary>
    Demanded,

    /// <summary>The program announced its use (rum_prefetch).</summary>
    Announced,
}
