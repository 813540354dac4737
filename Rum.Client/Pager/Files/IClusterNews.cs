using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Files;

/// <summary>What files say of the cluster to those who wait or failed. Any thread; may take its time.</summary>
internal interface IClusterNews
{
    /// <summary>Which silos have a page, and how it is about them.</summary>
    string Place(in SegmentHandle segment, long page);

    /// <summary>The name of an incarnation of a silo.</summary>
    string Name(Incarnation silo);

    /// <summary>How full the silos are.</summary>
    string Room();

    /// <summary>A page is waited for since long.</summary>
    void Waits(string title, in SegmentHandle segment, long page, long waitedNs);
}
