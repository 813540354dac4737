namespace Rum.Core.Council;

/// <summary>
/// A silo that sparse pages have nearly filled gives up the copies that it is receiving for a repair or a drain, or
/// accepts such copies again. The ledger cannot tell in advance whether sparse pages fit.
/// </summary>
/// <param name="Silo">The silo.</param>
/// <param name="Sequence">Rises with each of its commands, so that a delayed one has no effect.</param>
/// <param name="On">Whether it declines.</param>
internal sealed record DeclineRepairs(SiloLife Silo, ulong Sequence, bool On) : Command
{
    /// <summary>Repair leaves a silo's offer divided by this free for writes.</summary>
    public const int HeadroomDivisor = 16;

    internal override int RequiredLevel => FeatureLevel.V04;
}

/// <summary>Takes a draining silo out of all shards that have another copy, before those are replaced.</summary>
internal sealed record BypassSilo(SiloId Silo) : Command
{
    internal override int RequiredLevel => FeatureLevel.V04;
}
