namespace Rum.Core.Council;

// A named segment can be taken from a session whose lease has run out, or that reads it by a grant. The session and its
// other memory stay. The segment's shards get new epochs, and the session gets no view with those epochs until it has
// unmapped the segment. It therefore never reads a successor's pages beside its own cached ones.

/// <summary>Takes a named segment from its writer or from a reader. Only the leader proposes it.</summary>
internal sealed record RevokeSegment(SessionId Holder, SegmentId Segment) : Command
{
    internal override int RequiredLevel => FeatureLevel.V05;
}

/// <summary>
/// Answers <see cref="GetView"/> in place of a view. The session unmaps these segments, and asks again with
/// <see cref="GetView.RevokedUpTo"/> set to this answer's log index.
/// </summary>
internal sealed record RevokedAnswer(ulong Decree, ulong ViewDecree, IReadOnlyList<SegmentId> Segments)
    : CouncilAnswer(RumError.None, "", Decree, ViewDecree);

/// <summary>
/// A session that handles <see cref="RevokedAnswer"/> says so in its nonce, which every feature level stores. Any other
/// session, such as that of a map's server, is ended when one of its segments is needed.
/// </summary>
internal static class SessionNonce
{
    private const uint RevocableMark = 0x5245_564B;

    public static UInt128 Revocable(UInt128 random) => (random << 32) | RevocableMark;

    public static bool IsRevocable(UInt128 nonce) => (uint)nonce == RevocableMark;
}
