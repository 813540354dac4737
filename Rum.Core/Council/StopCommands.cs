namespace Rum.Core.Council;

/// <summary>A command about permits to stop.</summary>
internal closed record StopCommand : Command
{
    internal override int RequiredLevel => FeatureLevel.V02;
}

/// <summary>
/// Asks for a permit to stop a silo, or renews it. Refused with Pending and the reason while stopping it would lose
/// pages or the quorum, or while a silo that shares shards with it holds a permit.
/// </summary>
internal sealed record PermitStop(SiloId Silo, Incarnation Incarnation) : StopCommand;

/// <summary>An operator shuts the cluster down: every silo gets a permit, whatever is lost by it.</summary>
internal sealed record PermitAllStops : StopCommand;

/// <summary>Ends the permit that was granted in a log entry. Only the leader proposes it, by its own clock.</summary>
internal sealed record ExpireStop(SiloId Silo, ulong GrantedIn) : StopCommand;

/// <summary>
/// A silo has been told to stop, and repeats this until the pages that only it holds are elsewhere. The result is
/// Pending while they are being copied, and OutOfMemory if no silo can take them. Both say how much is left.
/// </summary>
internal sealed record HandOver(SiloLife Silo) : StopCommand
{
    internal override int RequiredLevel => FeatureLevel.V05;
}

/// <summary>A silo's permit to stop. It ends with the incarnation, or when it expires.</summary>
/// <param name="Unconditional">Whether it comes from <see cref="PermitAllStops"/>.</param>
internal sealed record StopPermit(SiloId Silo, Incarnation Incarnation, ulong GrantedIn, bool Unconditional)
{
    /// <summary>The reason for a refusal when the silo's pages are safe, but the quorum needs its vote.</summary>
    public const string QuorumObjection = "the council loses its quorum without it";

    /// <summary>How long a permit lasts if its silo does not begin to stop.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(1);

    /// <summary>The same for an unconditional one.</summary>
    public static readonly TimeSpan UnconditionalLifetime = TimeSpan.FromMinutes(5);
}

/// <summary>What only the leader knows about which silos can be relied on now.</summary>
/// <param name="Unresponsive">Silos whose heartbeats are missing.</param>
/// <param name="Stopping">Silos that have begun to stop.</param>
/// <param name="NotVoting">Voters that do not answer the leader, or cannot write their log.</param>
internal sealed record Absences(
    IReadOnlySet<SiloId> Unresponsive,
    IReadOnlySet<SiloId> Stopping,
    IReadOnlySet<ulong> NotVoting
)
{
    /// <summary>How long a silo is unresponsive before its memory no longer counts in the totals.</summary>
    public const int DeadAfterSeconds = 10;

    /// <summary>The silos that have been unresponsive for that long.</summary>
    public IReadOnlyList<SiloId> Dead { get; init; } = [];

    public static Absences None { get; } = new(new HashSet<SiloId>(), new HashSet<SiloId>(), new HashSet<ulong>());
}
