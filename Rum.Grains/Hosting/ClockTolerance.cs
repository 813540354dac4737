using Orleans.Configuration;

namespace Rum.Grains.Hosting;

/// <summary>
/// Turns off the rules by which Orleans compares one silo's times with another's clock. They take a joining silo for
/// dead if the clocks are minutes apart. Probes and the council still find silos that die while they join.
/// </summary>
internal static class ClockTolerance
{
    public static void Apply(ClusterMembershipOptions options) =>
        (options.EvictWhenMaxJoinAttemptTimeExceeded, options.SiloGenerationRetirementAge) = (false, null);
}
