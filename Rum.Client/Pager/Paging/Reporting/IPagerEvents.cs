namespace Rum.Pager.Paging;

/// <summary>What the engine tells its owner. Called by the engine's thread.</summary>
internal interface IPagerEvents
{
    /// <summary>A command ended; its result stands in it.</summary>
    void Completed(PagerCommand command);

    /// <summary>A page has been waited for since <paramref name="waitedNs"/>; called about each second.</summary>
    void Waiting(in PageTrouble trouble);

    /// <summary>A page was given up after the fault time-out, or its segment's writes are refused for good.</summary>
    void GaveUp(in PageTrouble trouble);
}
