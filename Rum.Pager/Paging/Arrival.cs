namespace Rum.Pager.Paging;

/// <summary>How a page comes to be mapped.</summary>
internal enum Arrival : byte
{
    /// <summary>Somebody waits for it, or the pager expects its use.</summary>
    Ordinary,

    /// <summary>In a window ahead of a scan.</summary>
    Scanned,

    /// <summary>The same as a part of a huge page, which is to leave whole.</summary>
    Huge,

    /// <summary>The program announced its use (rum_prefetch).</summary>
    Announced,
}
