namespace Rum.Core.Council;

/// <summary>
/// A silo that is nearly full of sparse pages, or above its offer, asks to have shards moved. The ledger does not know
/// where sparse pages are, so the command carries the sizes. May be repeated. The result is success if moves have
/// begun, Pending if earlier ones must finish first, and OutOfMemory if nothing can be moved.
/// </summary>
/// <param name="Silo">The full silo.</param>
/// <param name="IsBlocked">Whether a write to the first of <paramref name="Shards"/> waits for capacity.</param>
/// <param name="Shards">Shards that may move, in order of preference, with the bytes of their sparse pages.</param>
/// <param name="Sparse">This silo and those that may receive shards, with the bytes of their sparse pages.</param>
internal sealed record RelieveSilo(
    SiloLife Silo,
    bool IsBlocked,
    IReadOnlyList<(ShardId Shard, long Bytes)> Shards,
    IReadOnlyList<(SiloId Silo, long Bytes)> Sparse
) : Command
{
    /// <summary>With <see cref="SilosMax"/>, what fits into a request.</summary>
    public const int ShardsMax = 256;

    public const int SilosMax = 128;

    /// <summary>A silo asks when less than its capacity divided by this is free.</summary>
    public const int LowDivisor = 16;

    internal override int RequiredLevel => FeatureLevel.V03;
}
