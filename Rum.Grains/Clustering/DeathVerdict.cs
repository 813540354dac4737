using Rum.Core.Council;

namespace Rum.Grains.Clustering;

/// <summary>Decides from the council's status whether an Orleans silo is dead.</summary>
internal static class DeathVerdict
{
    // Orleans records a silo's entry assembly as its role, and this is that of rum silo run.
    private const string DedicatedRole = "rum";

    // The start time of a process is derived from the kernel's uptime, and is not exact.
    private const long StartMarginMs = 1000;

    /// <summary>Why the silo is dead, or null. The status must have been read after the entry.</summary>
    public static string? ReasonFor(MembershipEntry entry, MemberStatus silo, SiloFacts? facts)
    {
        long startedMs = new DateTimeOffset(entry.StartTime.Ticks, TimeSpan.Zero).ToUnixTimeMilliseconds();
        if (startedMs + StartMarginMs < facts?.StartedMs)
            return "it has restarted";
        // An application exits when it is declared dead, so a stall must not be enough. It also outlives its RUM silo.
        if (!IsDedicated(entry, silo, facts))
            return null;
        if (silo.Member.Endpoint != entry.SiloAddress.Endpoint.ToString())
            return $"it has restarted at {silo.Member.Endpoint}";
        if (silo.Member.State == MemberState.Left)
            return "it has left the cluster";
        return silo.SilentMs > 0 || silo.Member.State == MemberState.Silent ? "it is unresponsive" : null;
    }

    // PostgreSQL's table stores no role. There, a dedicated silo is one that uses its RUM port for Orleans too.
    private static bool IsDedicated(MembershipEntry entry, MemberStatus silo, SiloFacts? facts) =>
        string.IsNullOrEmpty(entry.RoleName)
            ? facts?.Plane?.Running.Provider != MembershipProvider.Application
                && silo.Member.Endpoint.EndsWith($":{entry.SiloAddress.Endpoint.Port}", StringComparison.Ordinal)
            : entry.RoleName == DedicatedRole;
}
