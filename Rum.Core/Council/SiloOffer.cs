namespace Rum.Core.Council;

/// <summary>
/// What keeps a silo from offering its whole capacity, until it restarts. A lower offer stops new grants, but revokes
/// none. It leaves the ring's weights alone, so only as many shards move as must, and none when the offer rises.
/// </summary>
/// <param name="Limit">The bytes that an operator allows.</param>
/// <param name="Spare">The bytes that its machine can hold.</param>
/// <param name="IsStuck">Whether it holds more than it offers, and has found no shard that could move.</param>
internal sealed record SiloOffer(long Limit, long Spare, bool IsStuck)
{
    public const long Unlimited = long.MaxValue;

    public static SiloOffer Full { get; } = new(Unlimited, Unlimited, false);

    /// <summary>The bytes that a silo of this capacity offers.</summary>
    public long Of(long capacity) => Math.Min(capacity, Math.Min(Limit, Spare));

    /// <summary>Why a silo offers less, for its log and the status.</summary>
    public static string Reason(bool byOperator) =>
        byOperator ? "set by rum silo resize" : "its machine or cgroup has no more to spare";
}

/// <summary>An operator sets <see cref="SiloOffer.Limit"/>, up to the silo's capacity. May be repeated.</summary>
internal sealed record LimitSilo(SiloId Silo, long Bytes) : Command
{
    internal override int RequiredLevel => FeatureLevel.V04;
}

/// <summary>
/// A silo sets its own part of its <see cref="SiloOffer"/>. It does so whenever a heartbeat shows other values, which
/// also corrects a command that arrived late.
/// </summary>
internal sealed record OfferMemory(SiloLife Silo, long Spare, bool IsStuck) : Command
{
    internal override int RequiredLevel => FeatureLevel.V04;
}
