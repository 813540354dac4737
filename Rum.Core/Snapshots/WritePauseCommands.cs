namespace Rum.Core.Council;

// Commands and requests by which an orderly stop pauses the writes that it would lose.

/// <summary>The silos that the leader cannot count on.</summary>
/// <param name="Unresponsive">Their pages and their votes are unavailable.</param>
/// <param name="NotVoting">Their votes are unavailable.</param>
internal sealed record MissingSilos(IReadOnlyList<SiloId> Unresponsive, IReadOnlyList<SiloId> NotVoting)
{
    public static MissingSilos None { get; } = new([], []);
}

/// <summary>
/// A silo will exit after its last snapshot: pauses writes to the named segments that no later snapshot could save.
/// May be repeated. The leader fills in <paramref name="Missing"/>.
/// </summary>
internal sealed record BeginStop(SiloLife Silo, MissingSilos Missing) : RecoveryCommand
{
    internal override int RequiredLevel => FeatureLevel.V03;
}

/// <summary>Resumes writes to the segments that a snapshot can save again. Only the leader proposes it.</summary>
internal sealed record ResumeWrites(MissingSilos Missing) : RecoveryCommand
{
    internal override int RequiredLevel => FeatureLevel.V03;
}

/// <summary>
/// Answered by <see cref="WritePauseAnswer"/>. It lists the segments above <paramref name="After"/>, but only if they
/// have changed since the log index <paramref name="Known"/>.
/// </summary>
internal sealed record GetWritePause(ulong Known, ulong After) : CouncilRequest;

/// <summary>Answers <see cref="GetWritePause"/>.</summary>
/// <param name="ChangedIn">The log index of the last change to the paused segments.</param>
/// <param name="IsTotal">Whether all named segments are paused, because the stops end the quorum.</param>
/// <param name="NeededSnapshot">The lowest number of a snapshot that saves them all; 0 if none is needed.</param>
/// <param name="Segments">Their numbers, ascending. More may follow a full list.</param>
internal sealed record WritePauseAnswer(
    ulong Decree,
    ulong ViewDecree,
    ulong ChangedIn,
    bool IsTotal,
    ulong NeededSnapshot,
    IReadOnlyList<ulong> Segments
) : CouncilAnswer(RumError.None, "", Decree, ViewDecree)
{
    public const int SegmentsMax = 65536;

    /// <summary>Whether a complete snapshot has every acknowledged write to named memory.</summary>
    public bool IsAllSaved => IsTotal && NeededSnapshot == 0;
}
