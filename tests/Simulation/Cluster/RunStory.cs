namespace Rum.Simulation.Cluster;

/// <summary>What happened in a run, and how often.</summary>
internal sealed class RunStory
{
    /// <summary>What happened, and how often.</summary>
    public SortedDictionary<string, long> Counts { get; } = [];

    public void Count(string what, long times = 1) => Counts[what] = Counts.GetValueOrDefault(what) + times;
}
