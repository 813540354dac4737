namespace Rum.Pager.Jobs;

/// <summary>What a process's own page table says about its remote pages.</summary>
internal interface IPageMarkers
{
    /// <summary>Whether that table may show a change that the kernel has not reported yet.</summary>
    bool HasUnreadChange();

    /// <summary>A bit for each of the 64 pages from this one on that has a marker.</summary>
    ulong MarkedFrom(long page);
}
