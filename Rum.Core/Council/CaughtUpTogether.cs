namespace Rum.Core.Council;

/// <summary><see cref="CaughtUp"/> for many shards, which then cost one log entry and one view.</summary>
internal sealed record CaughtUpTogether(SiloLife Silo, IReadOnlyList<(ShardId Shard, uint Epoch)> Shards) : Command
{
    /// <summary>What fits into a request.</summary>
    public const int ShardsMax = 512;

    internal override int RequiredLevel => FeatureLevel.V04;
}
