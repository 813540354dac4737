namespace Rum.Core.Council;

/// <summary>
/// The only place that reads the words of the council's messages. Released versions tell these answers apart by their
/// text and cannot decode a further code, so the texts are protocol: never change one, and give a new case a field.
/// </summary>
internal static class ReleasedWording
{
    /// <summary>Starts a Pending result for which clients wait longer than usual, and report why.</summary>
    public const string WaitPrefix = "waiting for recovery: ";

    public const string ShardsMove = WaitPrefix + "shards are moving from a full silo to others";

    /// <summary>Precedes the name of a segment that another draft is being cloned from.</summary>
    public const string ClonePrefix = WaitPrefix + "another program is cloning ";

    /// <summary>Starts the answer of a silo that cannot decode a request.</summary>
    public const string UnreadablePrefix = "the control request can't be read";

    /// <summary>Starts the reason of a finished snapshot of which a part is unavailable.</summary>
    public const string IncompletePrefix = "cannot restore ";

    /// <summary>Why a snapshot point is refused.</summary>
    public const string NamedChanged = "named segments have changed since the snapshot point.";

    public static bool IsWait(Result result) =>
        result.Error == RumError.Pending && result.Message.StartsWith(WaitPrefix, StringComparison.Ordinal);

    /// <summary>Whether a result is Pending until memory is freed or moved, and not for a recovery.</summary>
    public static bool AwaitsCapacity(Result result) =>
        result.Error == RumError.Pending && (result.Message == ShardsMove || !IsWait(result));

    public static bool IsNamedChange(Result result) => result is { Error: RumError.StaleView, Message: NamedChanged };

    public static bool IsUnreadable(CouncilAnswer answer) =>
        answer is { Error: RumError.InvalidArgument, Decree: 0 }
        && answer.Message.StartsWith(UnreadablePrefix, StringComparison.Ordinal);

    public static bool IsIncomplete(SnapshotInfo snapshot) =>
        snapshot.State == SnapshotState.Complete
        && snapshot.Reason.StartsWith(IncompletePrefix, StringComparison.Ordinal);
}
