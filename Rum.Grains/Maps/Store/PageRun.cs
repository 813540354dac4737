namespace Rum.Grains.Maps.Store;

/// <summary>Consecutive pages of a segment.</summary>
internal readonly record struct PageRun(int First, int Count)
{
    public int End => First + Count;
}
