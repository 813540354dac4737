namespace Rum.Pager.Paging;

/// <summary>What the engine has done since its start.</summary>
internal sealed class PagerCounts
{
    internal long Faults;
    internal long ZeroFills;
    internal long Rescues;
    internal long Fetched;
    internal long Prefetched;

    /// <summary>Pages that didn't land in the slot that they were to come into.</summary>
    internal long Copied;
    internal long Evictions;
    internal long WriteBacks;
    internal long Discards;
}
