using Rum.Core.Council;

namespace Rum.Grains.Clustering;

/// <summary>Decides from the council's status whether an Orleans silo is dead.</summary>
/// <param name="Tolerance">
/// How long an Orleans silo may be unresponsive. Zero where it runs only RUM and rejoins by itself. An application's
/// silo exits when it is declared dead, and it also outlives its RUM silo's place in the cluster.
/// </param>
internal sealed record DeathVerdict(TimeSpan Tolerance)
{
    // The start time of a process is derived from the kernel's uptime, and is not exact.
    private const long StartMarginMs = 1000;

    private bool IsDedicated => Tolerance == TimeSpan.Zero;

    /// <summary>Why the silo is dead, or null. The status must have been read after the entry.</summary>
    public string? ReasonFor(MembershipEntry entry, MemberStatus silo, SiloFacts? facts)
    {
        long startedMs = new DateTimeOffset(entry.StartTime.Ticks, TimeSpan.Zero).ToUnixTimeMilliseconds();
        if (startedMs + StartMarginMs < facts?.StartedMs)
            return "it has restarted";
        if (IsDedicated && silo.Member.Endpoint != entry.SiloAddress.Endpoint.ToString())
            return $"it has restarted at {silo.Member.Endpoint}";
        if (silo.Member.State == MemberState.Left)
            return IsDedicated ? "it has left the cluster" : null;
        bool missed = silo.SilentMs > Tolerance.TotalMilliseconds;
        return missed || (IsDedicated && silo.Member.State == MemberState.Silent) ? "it is unresponsive" : null;
    }

    /// <summary>Whether the silo will be dead if it stays unresponsive.</summary>
    public static bool IsPending(MemberStatus silo) => silo.SilentMs > 0 && silo.Member.State != MemberState.Left;
}
