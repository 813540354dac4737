namespace Rum.Core.Council;

// Watching a name. Notices carry its whole state and not the change, so a later one replaces any that was lost.

/// <summary>A key as one tenant, or a client without a tenant, resolves it.</summary>
internal readonly record struct WatchedName(UInt128 Key, KeyOwner Asker);

/// <summary>What a name refers to. The default is a name without a segment.</summary>
/// <param name="Version">The segment's number, which is never used again.</param>
/// <param name="IsLost">Whether some of its pages are lost.</param>
/// <param name="Refusal">
/// Forbidden: it is another tenant's, or its grant was revoked. InvalidArgument: several tenants use the name.
/// </param>
internal readonly record struct NameState(ulong Version, long Size, bool IsLost, RumError Refusal = RumError.None);

/// <summary>A name's state at a log index, which orders notices from different senders.</summary>
internal sealed record NameNotice(NameState State, ulong Decree);

/// <summary>
/// A program subscribes to a name at any silo. That answers with a <see cref="NamesAnswer"/> of one state, and answers
/// again with each change until the subscription expires.
/// </summary>
/// <param name="AtLeast">The oldest log index that an answer may have.</param>
internal sealed record WatchName(SessionId Session, UInt128 Key, ulong AtLeast) : CouncilRequest
{
    public static readonly TimeSpan RenewEvery = TimeSpan.FromSeconds(2);
    public static readonly TimeSpan ExpiresAfter = 3 * RenewEvery;

    public WatchedName Name => new(Key, KeyOwner.Of(Session.Value));
}

/// <summary>A silo reads the states of names. Answered by <see cref="NamesAnswer"/>, in their order.</summary>
internal sealed record GetNames(IReadOnlyList<WatchedName> Names) : CouncilRequest
{
    public const int NamesMax = 200;
}

/// <param name="ChangedIn">No name has changed after this log index, except by the recovery of lost pages.</param>
internal sealed record NamesAnswer(ulong Decree, ulong ViewDecree, ulong ChangedIn, IReadOnlyList<NameState> States)
    : CouncilAnswer(RumError.None, "", Decree, ViewDecree);
