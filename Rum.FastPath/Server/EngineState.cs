namespace Rum.FastPath.Server;

/// <summary>What all parts of one engine share. Only its thread writes it.</summary>
internal sealed class EngineState
{
    /// <summary>The time of the current poll: the parts read no clock.</summary>
    public long NowNs;

    public PageServerCounters Counters;
}
